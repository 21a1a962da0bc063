/** Plays a fault story on one set of servers, and returns what clients saw and which of their writes remain. */

import { holdsWithin, sleep, until } from '../../comparison/until.js';
import type { Fault, Member, Plan, Step } from './plan.js';
import { GROUP_NAME, type Stage, type StageNode, TAG } from './stage.js';
import { ioredis, kindOf, nodeRedis, plainSocket, type Writer } from './writers.js';

/** The story continues without waiting for a reply that takes longer than this. */
const REPLY_MS = 1000;
/** How long the last writes may still take at the end. TCP retransmits late after a long partition. */
const LAST_REPLY_MS = 20_000;
const STREAM_PAUSE_MS = 150;

export interface WriteResult {
  /** `OK`, the kind of an error, or `no reply`. */
  reply: string;
  /** How long the reply took. This time is not compared. */
  ms: number;
  /** Whether the write was still unanswered when a fault ended. */
  outlastedFault: boolean;
  survived: boolean;
}

export interface Result {
  readonly primary: Member;
  /** By the client and the name of the step. */
  readonly writes: Record<string, WriteResult>;
  /** Whether a client that writes all the time has lost an acknowledged write. */
  readonly streamLostWrites: boolean;
  /** The keys of all acknowledged writes that are gone. */
  readonly lostKeys: readonly string[];
}

export const NO_REPLY = 'no reply';

export async function play(plan: Plan, stage: Stage): Promise<Result> {
  const { address } = stage.members.get('primary') as StageNode;
  const writers = {
    socket: plainSocket(address),
    ioredis: ioredis(plan.topology, stage, address),
    'node-redis': await nodeRedis(plan.topology, stage, address),
  };
  const stream = new Stream(ioredis(plan.topology, stage, address));
  try {
    const story = new Story(plan, stage, writers);
    for (const step of plan.steps) await story.perform(step);
    await stream.stop();
    return await story.result(stream.acknowledged);
  } finally {
    await stream.stop();
    await Promise.allSettled(Object.values(writers).map(async (writer) => await writer.close()));
  }
}

/** A client that sends one write after the other, throughout all steps. */
class Stream {
  readonly acknowledged: string[] = [];
  readonly #writer: Writer;
  #isStopped = false;

  constructor(writer: Writer) {
    this.#writer = writer;
    void this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#writer.close();
  }

  async #run(): Promise<void> {
    for (let count = 0; !this.#isStopped; count++) {
      const key = `${TAG}stream:${count}`;
      await this.#writer.set(key).then(
        () => this.acknowledged.push(key),
        () => undefined,
      );
      await sleep(STREAM_PAUSE_MS);
    }
  }
}

class Story {
  readonly #plan: Plan;
  readonly #stage: Stage;
  readonly #writers: Readonly<Record<string, Writer>>;
  readonly #writes: Record<string, WriteResult> = {};
  /** The functions that end the faults, by the fault's text, since a plan from another process has no shared objects. */
  readonly #endings = new Map<string, () => unknown>();

  constructor(plan: Plan, stage: Stage, writers: Readonly<Record<string, Writer>>) {
    this.#plan = plan;
    this.#stage = stage;
    this.#writers = writers;
  }

  async perform(step: Step): Promise<void> {
    const stage = this.#stage;
    switch (step.kind) {
      case 'write':
        return await this.#write(step.name);
      case 'begin':
        this.#endings.set(textOf(step.fault), stage.begin(step.fault));
        return;
      case 'end':
        for (const write of this.#unanswered) write.outlastedFault = true;
        await this.#endings.get(textOf(step.fault))?.();
        return;
      case 'wait':
        return await sleep(step.ms);
      case 'kill':
        return await stage.killPrimary();
      case 'restart':
        return await stage.restartPrimary();
      case 'failover':
        await stage.failover(this.#heir, step.mode);
        return await this.#untilReplaced();
      case 'replaced':
        return await this.#untilReplaced();
      case 'settled':
        await holdsWithin(LAST_REPLY_MS, () => !this.#unanswered.some((write) => write.outlastedFault), 250);
        return await this.#untilSettled();
    }
  }

  async result(streamed: readonly string[]): Promise<Result> {
    await holdsWithin(LAST_REPLY_MS, () => this.#unanswered.length === 0, 250);
    await this.#untilSettled();
    const primary = (await this.#settledPrimary()) ?? 'primary';
    const keys = new Set((await this.#stage.members.get(primary)?.command('KEYS', '*')) as string[]);
    const lostKeys = streamed.filter((key) => !keys.has(key));
    const streamLostWrites = lostKeys.length > 0;
    // A copy, because closing the clients answers the writes that still wait.
    const writes = structuredClone(this.#writes);
    for (const [name, write] of Object.entries(writes)) {
      write.survived = keys.has(TAG + name);
      if (write.reply === 'OK' && !write.survived) lostKeys.push(TAG + name);
    }
    return { primary, writes, streamLostWrites, lostKeys };
  }

  /** The replica to promote. With two replicas, it is the one that no fault makes lag. */
  get #heir(): Member {
    return this.#plan.replicas === 2 ? 'spare' : 'replica';
  }

  get #unanswered(): WriteResult[] {
    return Object.values(this.#writes).filter(({ reply }) => reply === NO_REPLY);
  }

  async #write(name: string): Promise<void> {
    const sentAtMs = Date.now();
    const writes = Object.entries(this.#writers).map(([client, writer]) => {
      const write = { reply: NO_REPLY, ms: 0, outlastedFault: false, survived: false };
      this.#writes[`${client}:${name}`] = write;
      void writer
        .set(`${TAG}${client}:${name}`)
        .then(() => 'OK', kindOf)
        .then((reply) => Object.assign(write, { reply, ms: Date.now() - sentAtMs }));
      return write;
    });
    // The first write includes connecting, and nothing races with it.
    const limitMs = name === 'healthy' ? LAST_REPLY_MS : REPLY_MS;
    await holdsWithin(limitMs, () => writes.every(({ reply }) => reply !== NO_REPLY), 50);
    // Replication is asynchronous even without a fault.
    await sleep(200);
  }

  #untilReplaced(): Promise<void> {
    const heir = this.#stage.members.get(this.#heir) as StageNode;
    return until(`the ${this.#heir} to be promoted`, async () => {
      if ((await infoOf(heir)).role !== 'master') return false;
      return await allName(this.#stage.sentinels.slice(1), heir);
    });
  }

  #untilSettled(): Promise<void> {
    return until('one primary that all follow', async () => (await this.#settledPrimary()) !== null);
  }

  async #settledPrimary(): Promise<Member | null> {
    const { members, sentinels } = this.#stage;
    const all = await Promise.all(
      [...members].map(async ([member, node]) => ({ member, node, ...(await infoOf(node)) })),
    );
    const [master, second] = all.filter(({ role }) => role === 'master');
    if (master === undefined || second !== undefined) return null;
    if (!all.every((one) => one === master || one.followedPort === master.node.address.port)) return null;
    if (
      this.#plan.topology === 'cluster' &&
      !String(await master.node.command('CLUSTER', 'INFO')).includes('state:ok')
    )
      return null;
    return (await allName(sentinels, master.node)) ? master.member : null;
  }
}

function textOf(fault: Fault): string {
  return JSON.stringify(fault);
}

async function infoOf(node: StageNode): Promise<{ role: string | undefined; followedPort: number | null }> {
  // A Sentinel that reconfigures the node closes this connection too.
  const info = String(await node.command('INFO', 'replication').catch(() => ''));
  const field = (name: string): string | undefined => new RegExp(`^${name}:(\\w+)`, 'm').exec(info)?.[1];
  return {
    role: field('role'),
    followedPort: field('master_link_status') === 'up' ? Number(field('master_port')) : null,
  };
}

async function allName(sentinels: readonly StageNode[], { address }: StageNode): Promise<boolean> {
  const named = await Promise.all(
    sentinels.map((one) => one.command('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', GROUP_NAME)),
  );
  return named.every((reply) => String(reply).endsWith(`,${address.port}`));
}
