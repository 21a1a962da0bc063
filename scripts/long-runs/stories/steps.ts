/**
 * The steps that stories are drawn from. A step avoids what a real cluster decides by chance or by timing: two replicas that
 * stand for election, a lost majority, a forgotten node that a stopped one still knows.
 */
import type { RedisVersion } from '../../../src/index.js';
import { migrationFamilyOf } from '../../../src/server/cluster/slots/slot-migrations.js';
import type { Random } from '../../../src/server/time/random.js';
import { WATCHED_SLOTS, type WatchedSlot } from './data.js';
import type { Member } from './situation.js';

export type Action =
  | { readonly kind: 'command'; readonly node: number; readonly command: string }
  | { readonly kind: 'start' | 'kill'; readonly node: number }
  /** Kills a node for the rest of the story. */
  | { readonly kind: 'retire'; readonly node: number }
  /** Comes before an election, and waits until no earlier election of the replica, or about the master, delays it. */
  | { readonly kind: 'election'; readonly node: number; readonly master: number }
  /** Lets both clusters settle, and compares them. Every step ends with it. */
  | { readonly kind: 'compare' };

export interface Step {
  readonly title: string;
  readonly actions: readonly Action[];
}

export interface Situation {
  readonly version: RedisVersion;
  readonly random: Random;
  /** The running nodes. */
  readonly members: readonly Member[];
  /** Killed nodes that may come back. */
  readonly stopped: readonly number[];
  /** Nodes that have never run. */
  readonly spare: readonly number[];
}

/** @returns every step of its kind that is possible now. */
type StepKind = (situation: Situation) => Step[];

const COMPARE: Action = { kind: 'compare' };
const MASTERS = [0, 1, 2];
const SLOT_RANGES = ['0 5460', '5461 10922', '10923 16383'];

function send(node: number, command: string): Action {
  return { kind: 'command', node, command };
}

function meet(node: number, other: number): Action {
  return send(node, `CLUSTER MEET 127.0.0.1 <port${other}> <bus${other}>`);
}

/**
 * Starts a node with its own config epoch, as redis-cli does, because the result of a collision depends on the order
 * of messages.
 */
function startNew(node: number): Action[] {
  return [{ kind: 'start', node }, send(node, `CLUSTER SET-CONFIG-EPOCH ${node + 1}`)];
}

function write(node: number, { keys }: WatchedSlot): Action[] {
  return keys.map((key) => send(node, `SET ${key} value`));
}

function migrate(source: number, target: number, keys: readonly string[]): Action[] {
  return keys.map((key) => send(source, `MIGRATE 127.0.0.1 <port${target}> ${key} 0 20000 REPLACE`));
}

/** The first step of every story. */
export const CREATE: Step = {
  title: 'create 3 masters with a replica each',
  actions: [
    ...[0, 1, 2, 3, 4, 5].flatMap(startNew),
    ...MASTERS.map((node) => send(node, `CLUSTER ADDSLOTSRANGE ${SLOT_RANGES[node]}`)),
    ...[1, 2, 3, 4, 5].flatMap((node) => Array.from({ length: node }, (_, other) => meet(node, other))),
    COMPARE,
    ...MASTERS.map((node) => send(node + 3, `CLUSTER REPLICATE <id${node}>`)),
    ...WATCHED_SLOTS.flatMap((watched, node) => write(node, watched)),
  ],
};

/** The members that are part of the cluster. A node that was reset knows no other node. */
function joined({ members }: Situation): Member[] {
  return members.filter(({ known }) => known.length > 0);
}

function masters(situation: Situation): Member[] {
  return joined(situation).filter(({ isMaster }) => isMaster);
}

function replicasOf({ members }: Situation, node: number): Member[] {
  return members.filter(({ master }) => master === node);
}

/** A majority of the masters with slots is running, even without that node. */
function hasMajority(
  situation: Situation,
  without: number | null,
  voters = joined(situation)[0]?.voters ?? [],
): boolean {
  const running = masters(situation).filter(({ node }) => node !== without && voters.includes(node));
  return running.length > voters.length / 2;
}

function pick<T>({ random }: Situation, list: readonly T[]): T | undefined {
  return list.length === 0 ? undefined : list[random.below(list.length)];
}

const kill: StepKind = (situation) =>
  joined(situation)
    .filter(({ node }) => hasMajority(situation, node))
    .map(({ node }) => {
      const replicas = replicasOf(situation, node);
      const successor = pick(situation, replicas);
      const saves = situation.random.below(3) > 0;
      const actions: Action[] = replicas.map((replica) =>
        send(replica.node, `CONFIG SET cluster-replica-no-failover ${replica === successor ? 'no' : 'yes'}`),
      );
      if (replicas.length > 1) actions.push(COMPARE);
      if (successor !== undefined) actions.push({ kind: 'election', node: successor.node, master: node });
      if (saves) actions.push(send(node, 'SAVE'));
      return {
        title: `kill n${node}${saves ? ' after SAVE' : ''}`,
        actions: [...actions, { kind: 'kill', node }],
      };
    });

const restart: StepKind = ({ stopped }) =>
  stopped.map((node) => ({ title: `restart n${node}`, actions: [{ kind: 'start', node }] }));

const failover: StepKind = (situation) =>
  joined(situation).flatMap(({ node, master }) => {
    if (master === null) return [];
    const command = `CLUSTER FAILOVER${pick(situation, ['', '', ' FORCE', ' TAKEOVER'])}`;
    return [
      { title: `${command} on n${node}`, actions: [{ kind: 'election', node, master }, send(node, command)] },
    ];
  });

/** Each watched slot with its owner and another master. */
function possibleMoves(situation: Situation): { watched: WatchedSlot; source: number; target: number }[] {
  const all = masters(situation);
  return WATCHED_SLOTS.flatMap((watched) => {
    const source = all.find(({ owned }) => owned.includes(watched.slot));
    if (source === undefined || all.some((member) => isOpenOn(member, watched.slot))) return [];
    return all
      .filter((target) => target !== source)
      .map((target) => ({ watched, source: source.node, target: target.node }));
  });
}

function isOpenOn({ migratingTo, importingFrom }: Member, slot: number): boolean {
  return migratingTo.has(slot) || importingFrom.has(slot);
}

const openMigration: StepKind = (situation) =>
  possibleMoves(situation).map(({ watched: { slot, keys }, source, target }) => {
    const moved = keys.slice(0, pick(situation, [0, 1, 1, 2]));
    return {
      title: `open slot ${slot} from n${source} to n${target}, and move ${moved.length} keys`,
      actions: [
        send(target, `CLUSTER SETSLOT ${slot} IMPORTING <id${source}>`),
        send(source, `CLUSTER SETSLOT ${slot} MIGRATING <id${target}>`),
        ...migrate(source, target, moved),
      ],
    };
  });

const finishMigration: StepKind = (situation) => {
  const all = masters(situation);
  return WATCHED_SLOTS.flatMap(({ slot, keys }) => {
    const source = all.find(({ owned }) => owned.includes(slot));
    const target = all.find(
      ({ node, importingFrom }) => importingFrom.has(slot) || source?.migratingTo.get(slot) === node,
    );
    if (source === undefined || target === undefined) return [];
    const assign = `CLUSTER SETSLOT ${slot} NODE <id${target.node}>`;
    const actions = [
      ...migrate(source.node, target.node, keys),
      send(target.node, assign),
      // Otherwise the second command races with the target's announcement.
      COMPARE,
      send(source.node, assign),
    ];
    return [{ title: `finish slot ${slot} from n${source.node} to n${target.node}`, actions }];
  });
};

const abandonMigration: StepKind = (situation) =>
  WATCHED_SLOTS.flatMap(({ slot }) => {
    const actions = masters(situation)
      .filter((member) => isOpenOn(member, slot))
      .map(({ node }) => send(node, `CLUSTER SETSLOT ${slot} STABLE`));
    return actions.length === 0 ? [] : [{ title: `abandon slot ${slot}`, actions }];
  });

const migrateAtomically: StepKind = (situation) => {
  const family = migrationFamilyOf(situation.version);
  if (family === null) return [];
  return possibleMoves(situation).map(({ watched: { slot }, source, target }) => ({
    title: `migrate slot ${slot} atomically from n${source} to n${target}`,
    actions: [
      family === 'valkey'
        ? send(source, `CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE <id${target}>`)
        : send(target, `CLUSTER MIGRATION IMPORT ${slot} ${slot}`),
    ],
  }));
};

const writeKeys: StepKind = (situation) => {
  const actions = masters(situation).flatMap(({ node, owned }) =>
    WATCHED_SLOTS.filter(({ slot }) => owned.includes(slot)).flatMap((watched) => write(node, watched)),
  );
  return [{ title: 'write the keys', actions }];
};

/** Adds a new node, or one that was reset. */
const add: StepKind = (situation) => {
  const contact = pick(situation, joined(situation));
  const [spare] = situation.spare;
  if (contact === undefined) return [];
  const steps = situation.members
    .filter(({ known }) => known.length === 0)
    .map(({ node }) => ({
      title: `n${node} meets n${contact.node} again`,
      actions: [meet(node, contact.node)],
    }));
  if (spare === undefined) return steps;
  const actions: Action[] = [
    { kind: 'start', node: spare },
    send(spare, `CLUSTER SET-CONFIG-EPOCH ${100 * (spare - 5)}`),
    meet(spare, contact.node),
  ];
  return [...steps, { title: `add n${spare} through n${contact.node}`, actions }];
};

/** As `redis-cli --cluster del-node`, which also resets a node that is running. */
const forget: StepKind = (situation) => {
  const { members, stopped } = situation;
  const all = joined(situation);
  return [...members.map(({ node }) => node), ...stopped].flatMap((node) => {
    if (stopped.some((other) => other !== node) || replicasOf(situation, node).length > 0) return [];
    const others = all.filter(({ known }) => known.includes(node));
    if (others.length < 4 || others.some(({ voters }) => voters.includes(node))) return [];
    const actions = others.map((other) => send(other.node, `CLUSTER FORGET <id${node}>`));
    if (!stopped.includes(node))
      actions.push(send(node, 'FLUSHALL'), send(node, 'CLUSTER RESET SOFT'), COMPARE);
    return [{ title: `forget n${node}`, actions: [...actions, { kind: 'retire', node } as const] }];
  });
};

const reset: StepKind = (situation) =>
  joined(situation)
    .filter(({ node, hasSlots }) => !hasSlots && replicasOf(situation, node).length === 0)
    .map(({ node }) => {
      // A stopped node would come back with the old id. On real servers too, chance decides whether it gossips that id first.
      const kinds = ['SOFT', situation.stopped.length > 0 ? 'SOFT' : 'HARD'];
      const command = `CLUSTER RESET ${pick(situation, kinds)}`;
      return { title: `${command} on n${node}`, actions: [send(node, command)] };
    });

const replicate: StepKind = (situation) =>
  joined(situation)
    .filter(({ hasSlots }) => !hasSlots)
    .flatMap(({ node }) =>
      masters(situation)
        .filter((master) => master.node !== node)
        .map((master) => ({
          title: `n${node} replicates n${master.node}`,
          actions: [send(node, `CLUSTER REPLICATE <id${master.node}>`)],
        })),
    );

const WEIGHTS: readonly (readonly [StepKind, number])[] = [
  [kill, 4],
  [restart, 5],
  [failover, 4],
  [openMigration, 4],
  [finishMigration, 3],
  [abandonMigration, 2],
  [migrateAtomically, 1],
  [writeKeys, 1],
  [add, 2],
  [forget, 1],
  [reset, 1],
  [replicate, 2],
];

export function drawStep(situation: Situation): Step {
  const kinds = WEIGHTS.flatMap(([kind, weight]) => Array<StepKind>(weight).fill(kind));
  for (;;) {
    const step = pick(situation, pick(situation, kinds)?.(situation) ?? []);
    if (step !== undefined) return step;
  }
}
