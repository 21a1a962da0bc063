/**
 * Undoes selected effects of faults during an experiment, which is a rerun that tests a suspected cause of a
 * failure. For example, it restores a key that has expired. In ordinary runs it does nothing.
 */
import type { ByteString } from '../../server/resp/byte-string.js';
import type { UndoneEffect } from '../experiment.js';
import { commandSignatureOf, databaseLostBefore, keyPatternOf, type TracedCommand } from '../trace.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { FaultTools } from './timed-faults.js';

type Of<Kind> = Extract<UndoneEffect, { readonly kind: Kind }>;
type AtCommand = 'effect' | 'lost-message' | 'lost-reply';

export class EffectUndoer {
  readonly #removals: readonly UndoneEffect[];
  readonly #tools: FaultTools;
  readonly #isDelaying: () => boolean;
  readonly #sources = new Map<string, ByteString>();
  /**
   * The command orders that this rerun enforces. `rest` has the hashes of the commands that have yet to run.
   */
  readonly #orders: (Of<'order'> & { readonly rest: string[] })[];
  #mostSubscribers = 0;
  #hasActed = false;
  #hasGivenUp = false;

  /** @param isDelaying whether a slow task is waiting. */
  constructor(removals: readonly UndoneEffect[], tools: FaultTools, isDelaying: () => boolean) {
    this.#removals = removals;
    this.#tools = tools;
    this.#isDelaying = isDelaying;
    this.#orders = this.#all('order').map((order) => ({ ...order, rest: [...order.signatures] }));
    if (this.#all('missing-key').length > 0)
      tools.recorder.keys.keepValues((tracedCommand, key) => this.#lifeMsOf(tracedCommand, key));
  }

  /**
   * Whether this rerun has undone the fault's effects as planned. Only then does it show what happens without
   * the suspected cause.
   */
  get hasRemoved(): boolean {
    return (this.#hasActed || this.#all('fault').length > 0) && !this.#hasGivenUp;
  }

  /**
   * Remembers the scripts and the number of subscribers, which a fault could take away. Call it before any
   * fault.
   */
  rememberState(): void {
    for (const sha of this.#all('missing-script').flatMap(({ scripts }) => scripts))
      for (const { process } of this.#tools.actions.handle.nodes.filter(({ isRunning }) => isRunning)) {
        const source = process.node.scripting?.sourceOf(sha);
        if (source != null) this.#sources.set(sha, source);
      }
    if (this.#all('lost-message').length > 0)
      this.#mostSubscribers = Math.max(this.#mostSubscribers, this.#subscribers);
  }

  /**
   * Delays the connection's next command if that is needed to undo a fault's effect, such as a changed order.
   * @returns whether the command has to wait. The dispatcher then tries it again later.
   */
  holds(connection: InterceptedConnection, tracedCommand: TracedCommand): boolean {
    if (this.#removals.length === 0 || this.#hasGivenUp) return false;
    const signature = commandSignatureOf(tracedCommand);
    for (const { rest, ms } of this.#orders.filter(({ mayPass }) => mayPass)) {
      // A transaction is identified by its EXEC but delayed at its MULTI, because no command of the same
      // connection can overtake it once it has begun.
      const own = connection.batches[0]?.at(-1)?.facts.signatures ?? [];
      const isEarly = (): boolean => rest.findIndex((one) => own.includes(one)) > 0;
      if (!isEarly()) continue;
      const due = () =>
        connection.batches.find((batch) => batch.at(-1)?.facts.signatures.includes(rest[0] as string));
      const batch = due();
      if (batch !== undefined) connection.runFirst(batch);
      else this.#hold(connection, () => isEarly() && due() === undefined, ms);
      return this.#acts(true);
    }
    const waits = [
      ...this.#orders.map(({ rest, ms }) => ({ ms, mustWait: () => rest.indexOf(signature) > 0 })),
      ...this.#all('overtaking').map(({ ms }) => ({ ms, mustWait: this.#isDelaying })),
      ...this.#at('lost-message', tracedCommand).map(({ channel }) => ({
        ms: this.#tools.clock.reconnectMs,
        mustWait: () =>
          this.#subscribers < this.#mostSubscribers ||
          (channel !== undefined && !this.#hasSubscriber(channel)),
      })),
    ];
    const wait = waits.find(({ mustWait }) => mustWait());
    if (wait !== undefined) this.#hold(connection, wait.mustWait, wait.ms);
    return wait !== undefined;
  }

  /**
   * Undoes a fault's effects just before a command runs. Depending on the cause under test, it skips the
   * command, selects the client's former database, or reloads a missing script.
   */
  beforeRun(connection: InterceptedConnection, tracedCommand: TracedCommand): void {
    if (this.#removals.length === 0) return;
    const { node } = connection;
    const [effect] = this.#at('effect', tracedCommand);
    if (effect !== undefined) {
      connection.skipHead(effect.reply);
      this.#hasActed = true;
    }
    this.#restoreDatabase(connection, tracedCommand);
    this.rememberState();
    const scripting = tracedCommand.usesScriptCache && node.isRunning ? node.process.node.scripting : null;
    for (const [sha, source] of this.#sources)
      if (scripting?.has(sha) === false) {
        scripting.load(source);
        this.#hasActed = true;
      }
  }

  /**
   * Advances the enforced order after a reply. A command whose reply is lost keeps its turn for the retry.
   */
  onReply(connection: InterceptedConnection, tracedCommand: TracedCommand): void {
    if (connection.isMuted || tracedCommand.errorCode !== null || tracedCommand.id === null) return;
    for (const { rest, signatures } of this.#orders) {
      if (rest[0] !== commandSignatureOf(tracedCommand)) continue;
      rest.shift();
      // The commands may have run in the wanted order without being delayed. That also counts as removing the
      // race, but only if all their hashes differ. Otherwise the order cannot be verified.
      this.#hasActed ||= rest.length === 0 && new Set(signatures).size === signatures.length;
    }
  }

  /**
   * Whether to deliver a message or reply that the fault would lose, to test if its loss caused the failure.
   */
  delivers(one: TracedCommand): boolean {
    return this.#acts(this.#at(one.role === 'push' ? 'lost-message' : 'lost-reply', one).length > 0);
  }

  /** Whether to keep this connection open during an outage, to test if closing it caused the failure. */
  spares({ blocked, head, subscription }: InterceptedConnection): boolean {
    const signatures = [blocked, head, subscription].flatMap((request) => request?.facts.signatures ?? []);
    const own = [...signatures, ...(blocked?.tracedCommand?.signatures ?? [])];
    return this.#acts(this.#all('lost-wait').some(({ signature }) => own.includes(signature)));
  }

  /**
   * Whether this run has to prevent the given effect of a fault, to test if that effect caused the failure.
   */
  removes(part: 'lost-write' | 'lost-data' | 'old-primary'): boolean {
    return this.#acts(this.#all(part).length > 0);
  }

  #restoreDatabase(connection: InterceptedConnection, { signatures, role, name }: TracedCommand): void {
    // Do not insert a SELECT if the client has sent one, or into a transaction, where it would change EXEC's
    // reply.
    if (connection.selected !== null || role === 'queued' || name === 'EXEC') return;
    if (!this.#all('lost-select').some(({ signature }) => signatures.includes(signature))) return;
    const index = databaseLostBefore(this.#tools.recorder.connections, connection.number);
    if (index === undefined) return;
    connection.select(index);
    this.#hasActed = true;
  }

  #lifeMsOf(tracedCommand: TracedCommand, key: ByteString): number | undefined {
    const isMeant = ({ at, pattern }: Of<'missing-key'>): boolean =>
      at === tracedCommand.place && (pattern === '' || pattern === keyPatternOf({ keys: [key] }));
    const ms = this.#all('missing-key').find(isMeant)?.ms;
    this.#hasActed ||= ms !== undefined;
    return ms;
  }

  #hold(connection: InterceptedConnection, mustWait: () => boolean, ms: number): void {
    const { scheduler, active } = this.#tools;
    const timer = scheduler.startTimer(ms);
    const isOver = (): boolean => timer.isDue || !mustWait();
    this.#hasActed = true;
    scheduler.held.add(connection);
    active.add({
      affectsNodes: false,
      endsAfter: isOver,
      endsWhenIdle: isOver,
      end: () => {
        timer.cancel();
        this.#hasGivenUp ||= timer.isDue && mustWait();
        scheduler.held.delete(connection);
        scheduler.wake();
      },
    });
  }

  get #subscribers(): number {
    return [...this.#tools.scheduler.connections].filter(({ subscription }) => subscription !== null).length;
  }

  #hasSubscriber(channel: string): boolean {
    return [...this.#tools.scheduler.connections].some(
      ({ subscription }) => subscription?.facts.keys[0] === channel,
    );
  }

  #acts(applies: boolean): boolean {
    this.#hasActed ||= applies;
    return applies;
  }

  #all<Kind extends UndoneEffect['kind']>(kind: Kind): Of<Kind>[] {
    return this.#removals.filter((one): one is Of<Kind> => one.kind === kind);
  }

  #at<Kind extends AtCommand>(kind: Kind, tracedCommand: TracedCommand): Of<Kind>[] {
    return this.#all(kind).filter((one: Of<AtCommand>) => one.at === tracedCommand.place);
  }
}
