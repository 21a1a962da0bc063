/**
 * Groups writes by their call site, which the report calls a place. A place is one line of code with one
 * command, script or transaction, whatever its keys.
 */
import { escapeControlCharacters } from '../../base/arguments.js';
import { commandFamilyOf, stableHash } from '../run/command-facts.js';
import { fileAndLineOf, type StackFrame } from '../stack-frames.js';
import { keyPatternOf } from '../trace.js';
import type { ProxiedWrite } from './command-proxy.js';
import { type CommandSender, type CommandSenders, relativeFileOf } from './senders.js';

/** Writes whose retry changes no data, and whose reply code seldom looks at. */
const LOW_RISK = /^(?:HSET|[SZ]ADD|DEL|UNLINK|HDEL|M?SET|HMSET|P?SETEX|P?EXPIRE(?:AT)?)$/;

export interface WriteSite {
  /** Identifies the call site in a replay string. It stays the same when lines move. */
  id: string;
  readonly frame: StackFrame | null;
  readonly writes: [ProxiedWrite, ...ProxiedWrite[]];
  /** The frames that `accept` entries of release 0.10 may name in place of `frame`. */
  readonly misreadFrames: Set<StackFrame | null>;
}

/** The `file:line` of the call site, or null if it is unknown. */
export function sourceLineOf({ frame }: WriteSite): string | null {
  return frame === null ? null : escapeControlCharacters(fileAndLineOf(frame));
}

export function isHarmless({ writes }: WriteSite): boolean {
  return writes.every(({ isBlind }) => isBlind);
}

export function isLowRisk({ writes }: WriteSite): boolean {
  return writes.every(
    ({ name, kind, calls, isBlind }) =>
      !/EVAL|FCALL/.test(kind) &&
      (name !== 'SET' || isBlind) &&
      calls.every((call) => LOW_RISK.test(call.name)),
  );
}

export class WriteSites {
  /** The application's call sites, with those most likely to have a bug first. */
  readonly all: readonly WriteSite[];
  /** The number of call sites in test files. */
  readonly inTests: number;
  readonly #byKey = new Map<string, WriteSite>();
  /** The call sites in test files, as keyOf() identifies them. */
  readonly #inTests = new Set<string>();
  /**
   * The call sites that turned out to have sent a write although `CommandSenders.candidatesFor()` had not
   * listed them.
   */
  readonly #unforeseen = new Set<WriteSite>();
  readonly #byWrite = new Map<ProxiedWrite, WriteSite>();
  /**
   * Maps each lookup key of a write (see descriptionsAt()) to the call sites that sent such writes, in order.
   * Null stands for a test file or an unknown source line.
   */
  readonly #owners = new Map<string, (WriteSite | null)[]>();

  constructor(writes: readonly ProxiedWrite[], senders: CommandSenders) {
    const sent = writes.map((write) => [write, senders.of(write.position)] as const);
    const located = new Set(sent.flatMap(([{ kind }, sender]) => (sender === null ? [] : kind)));
    const inTests = this.#inTests;
    for (const [write, sender] of sent) {
      if (sender?.isTest) inTests.add(keyOf(write, sender));
      // Leave out the writes of test files. Also leave out a write with an unknown source line if the same
      // kind of write has a known line elsewhere: it most likely comes from that line or from a test. A write
      // from a bluebird callback is kept, because its source line may never be known.
      const isLeftOut =
        sender === null ? located.has(write.kind) && !senders.isDeferred(write.position) : sender.isTest;
      if (!isLeftOut) this.#add(write, sender);
    }
    for (const write of writes) {
      const site = this.of(write) ?? null;
      const lines = this.#linesOf(write, senders.candidatesFor(write.position));
      if (site !== null && !lines.some((line) => this.#byKey.get(line) === site)) this.#unforeseen.add(site);
      for (const description of descriptionsAt(lines, write))
        if (!this.#owners.get(description)?.push(site)) this.#owners.set(description, [site]);
    }
    this.inTests = inTests.size;
    for (const [description, owners] of this.#owners) {
      // Drop a key pattern that several call sites share, because it cannot tell them apart. Nor can the
      // order of the writes with that pattern, because a random key can have a different pattern in each run.
      if (description.startsWith('pattern ') && new Set(owners).size > 1) this.#owners.delete(description);
    }
    const all = [...this.#byKey.values()];
    nameAll(all);
    this.all = all.sort((one, other) => rankOf(one) - rankOf(other));
  }

  /** The call site of a write of the recorded run. */
  of(write: ProxiedWrite): WriteSite | undefined {
    return this.#byWrite.get(write);
  }

  /** How often an identical write had an effect in the recorded run. */
  countOf(write: ProxiedWrite): number {
    return this.#owners.get(descriptionsOf(write)[0] as string)?.length ?? 0;
  }

  /**
   * Looks up the recorded call site that has sent a write.
   * @returns null if the sender is a test or an unrecorded line of the project, and undefined if it is
   * unknown.
   */
  at(write: ProxiedWrite, sender: CommandSender | null): WriteSite | null | undefined {
    if (sender === null) return undefined;
    return this.#byKey.get(keyOf(write, sender)) ?? (sender.frame.library === null ? null : undefined);
  }

  /**
   * Returns a function that guesses which call site has sent a write. A guess is needed because the sender is
   * known only after the reply. Use one function per run, and call it for each write that had an effect and
   * is not a retry.
   *
   * If several call sites are possible, the function picks that of the most similar write in the recorded
   * run. Equally similar writes are matched in their recorded order.
   */
  recognizer(): (write: ProxiedWrite, candidates: readonly CommandSender[]) => WriteSite | null {
    const counts = new Map<string, number>();
    return (write, candidates) => {
      const lines = this.#linesOf(write, candidates);
      const possible = lines.map((line) => this.#byKey.get(line) ?? null);
      const isPossible = (site: WriteSite | null): boolean =>
        candidates.length === 0 || possible.includes(site) || (site !== null && this.#unforeseen.has(site));
      let found: WriteSite | null | undefined;
      for (const description of descriptionsAt(lines, write)) {
        const owners = this.#owners.get(description);
        if (owners === undefined) continue;
        const nth = counts.get(description) ?? 0;
        counts.set(description, nth + 1);
        const owner = owners[Math.min(nth, owners.length - 1)] ?? null;
        if (found === undefined && isPossible(owner)) found = owner;
      }
      return found === undefined ? (possible[0] ?? null) : found;
    };
  }

  /**
   * Whether two identical writes are known to come from different source lines, so that the second is no
   * retry. `first` and `later` are the possible senders of each.
   */
  areApart(write: ProxiedWrite, first: readonly CommandSender[], later: readonly CommandSender[]): boolean {
    if ([...this.#unforeseen].some(({ writes }) => writes[0].kind === write.kind)) return false;
    const [ones, others] = [this.#linesOf(write, first), this.#linesOf(write, later)];
    return ones.length > 0 && others.length > 0 && !others.some((line) => ones.includes(line));
  }

  /**
   * Returns the call site keys of those `candidates` that sent this kind of write in the run without faults.
   */
  #linesOf(write: ProxiedWrite, candidates: readonly CommandSender[]): string[] {
    const keys = new Set(candidates.map((sender) => keyOf(write, sender)));
    return [...keys].filter((key) => this.#byKey.has(key) || this.#inTests.has(key));
  }

  #add(write: ProxiedWrite, sender: CommandSender | null): void {
    const key = keyOf(write, sender);
    let site = this.#byKey.get(key);
    if (site === undefined) {
      site = { id: '', frame: sender?.frame ?? null, writes: [write], misreadFrames: new Set() };
      this.#byKey.set(key, site);
    } else site.writes.push(write);
    if (sender?.misreadFrame !== undefined) site.misreadFrames.add(sender.misreadFrame);
    this.#byWrite.set(write, site);
  }
}

/**
 * Identifies a call site by the kind of write and its source line, or by the key's prefix if the line is
 * unknown.
 */
function keyOf(write: ProxiedWrite, sender: CommandSender | null): string {
  return `${write.kind} ${sender === null ? keyPrefixOf(write) : `${sender.frame.file}:${sender.frame.line}`}`;
}

export function keyPrefixOf(write: Pick<ProxiedWrite, 'keys'>): string {
  return keyPatternOf(write).replace(/:.*/s, ':');
}

/** Strings by which a write is recognized in another run, the most specific first. */
function descriptionsOf(write: ProxiedWrite): string[] {
  const { kind, fingerprint, signatures } = write;
  return [
    `=${fingerprint}`,
    `key ${signatures[0]}`,
    `pattern ${keyPatternOf(write)}`,
    `prefix ${keyPrefixOf(write)}`,
    '',
  ].map((part) => `${part} ${kind}`);
}

/**
 * Returns the lookup keys by which a write is recognized in another run, with and without the source lines
 * that may have sent it. The most specific come first.
 */
function descriptionsAt(lines: readonly string[], write: ProxiedWrite): string[] {
  const [general, at] = [descriptionsOf(write), stableHash(lines)];
  // The lookup keys with `@` include the source lines, and normally all come first. If no line is known, the
  // Redis key identifies the write better, so each `@` variant comes just before its plain variant.
  if (lines.length === 0) return general.flatMap((description) => [`${description} @${at}`, description]);
  return [...general.map((description) => `${description} @${at}`), ...general];
}

function nameAll(sites: readonly WriteSite[]): void {
  const counts = new Map<string, number>();
  for (const site of sites.toSorted((one, other) => (one.frame?.line ?? 0) - (other.frame?.line ?? 0))) {
    const [write] = site.writes;
    const hash = stableHash([
      write.kind,
      site.frame === null ? keyPrefixOf(write) : relativeFileOf(site.frame),
    ]);
    const nth = (counts.get(hash) ?? 0) + 1;
    counts.set(hash, nth);
    site.id = `${commandFamilyOf(write.name).replace(/\W/g, '_')}.${hash}.${nth}`;
  }
}

function rankOf(site: WriteSite): number {
  return (isLowRisk(site) ? 2 : 0) + (site.frame?.library === null ? 0 : 1);
}
