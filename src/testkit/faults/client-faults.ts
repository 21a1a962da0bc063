/** Makes faults on clients out of what a test asks for. */

import { types } from 'node:util';
import { invalid, show } from '../../base/arguments.js';
import { answersAtOnce } from '../../base/at-once.js';
import type { Network } from '../../network/network.js';
import type { CommandFate, Ending } from '../../node/clients/client-gate.js';
import type { HandlerReply, StrikesAt } from '../../protocol/types/client-faults.js';
import type { HitOptions } from '../../protocol/types/faults.js';
import { bytesToByteString, fromByteString, toByteString } from '../../resp/byte-string.js';
import { ErrorReply, type Reply, SimpleString } from '../../resp/reply.js';
import { clientAddressOf } from '../nodes/client-address.js';
import type { TestNode } from '../nodes/test-node.js';
import type {
  CallFilter,
  ClientFaultSpec,
  CommandCall,
  CommandHandler,
  HeldCall,
  RefusedConnection,
} from '../types.js';
import { callPredicate, describeCalls, type IncomingCall } from './call-filter.js';
import { shownArguments } from './command-call.js';
import { errorOf } from './error-words.js';
import { Fault } from './fault.js';
import type { FaultBook } from './fault-book.js';
import { HoldingFault } from './fault-handles.js';
import { HeldCalls } from './held-calls.js';
import { delayRange } from './link-faults.js';
import { HitRule } from './message-filter.js';

const CALL = 'inject()';

/** A fault on clients. Its hits are the commands that triggered it. */
export class ClientFault extends HoldingFault<CommandCall, HeldCall> {}

/** A fault as the doors of the nodes ask it. */
interface Installed {
  readonly nodes: readonly TestNode[] | null;
  /** Null = this fault has no say. */
  fateOf(incoming: IncomingCall): CommandFate | null;
}

/** What a spec does to the calls it is about. */
interface Effect {
  readonly words: string;
  fateOf(incoming: IncomingCall): CommandFate | null;
  /** It takes effect by itself on some of the calls only. */
  readonly decidesItself?: boolean;
  readonly held?: HeldCalls;
}

interface InstalledRefusal {
  readonly nodes: readonly TestNode[];
  readonly how: 'reset' | 'stall';
  readonly hit: HitRule;
  readonly fault: Fault<RefusedConnection>;
}

export class ClientFaults {
  readonly #network: Network;
  readonly #book: FaultBook;
  /** The latest first: it decides. */
  #installed: Installed[] = [];
  #refusals: InstalledRefusal[] = [];

  constructor(network: Network, book: FaultBook) {
    this.#network = network;
    this.#book = book;
  }

  get isEmpty(): boolean {
    return this.#installed.length === 0;
  }

  /** @param nodes null = all. @throws RedisTestClusterError INVALID_ARGUMENT */
  inject(
    nodes: readonly TestNode[] | null,
    spec: ClientFaultSpec,
    filter: CallFilter & HitOptions,
  ): ClientFault {
    const isMeant = callPredicate(CALL, filter, Object.hasOwn(Object(spec), 'handler'));
    const hit = new HitRule(filter, this.#book.random);
    const effect = this.#effectOf(spec);
    const installed: Installed = {
      nodes,
      fateOf: (incoming) => {
        if (hit.isSpent || !isMeant(incoming)) return null;
        if (effect.decidesItself !== true && !hit.takesEffect()) return null;
        const fate = effect.fateOf(incoming);
        if (fate === null || (effect.decidesItself === true && !hit.takesEffect())) return null;
        fault.count({ ...incoming.call, args: shownArguments(incoming) });
        return fate;
      },
    };
    this.#installed = [installed, ...this.#installed];
    const where = nodes === null ? '' : ` at ${nodes.map(({ name }) => name).join(', ')}`;
    const fault = new ClientFault(this.#book, `${effect.words}: ${describeCalls(filter)}${where}`, () => {
      this.#installed = this.#installed.filter((other) => other !== installed);
      effect.held?.end();
    });
    fault.holding = () => effect.held?.list ?? [];
    return fault;
  }

  /** @throws RedisTestClusterError INVALID_ARGUMENT */
  refuse(
    nodes: readonly TestNode[],
    how: 'refuse' | 'reset' | 'stall',
    options: HitOptions,
  ): Fault<RefusedConnection> {
    const where = nodes.map(({ name }) => name).join(', ');
    if (how === 'refuse') return this.#closePorts(nodes, where, options);
    const words = how === 'reset' ? 'resets new connections' : 'never replies on new connections';
    const fault: Fault<RefusedConnection> = new Fault<RefusedConnection>(
      this.#book,
      `${words}: ${where}`,
      () => {
        this.#refusals = this.#refusals.filter((other) => other.fault !== fault);
      },
    );
    this.#refusals.unshift({ nodes, how, hit: new HitRule(options, this.#book.random), fault });
    return fault;
  }

  #closePorts(nodes: readonly TestNode[], where: string, options: HitOptions): Fault<RefusedConnection> {
    if (Object.keys(options).length > 0)
      invalid(
        'refuseConnections()',
        "a closed port refuses every client. For times, after or probability, use { how: 'reset' }",
      );
    for (const node of nodes) node.ports.refuseClients();
    return new Fault<RefusedConnection>(this.#book, `refuses connections: ${where}`, () => {
      // Whoever took the port meanwhile keeps it: the node stays without clients until it is restarted.
      for (const node of nodes) node.ports.admitClients().catch(() => undefined);
    });
  }

  fateOf(incoming: IncomingCall): CommandFate | null {
    for (const installed of this.#installed) {
      if (installed.nodes !== null && !installed.nodes.includes(incoming.call.node)) continue;
      const fate = installed.fateOf(incoming);
      if (fate !== null) return fate;
    }
    return null;
  }

  onConnect(node: TestNode, address: string): 'accept' | 'reset' | 'stall' {
    for (const { nodes, how, hit, fault } of this.#refusals) {
      if (!nodes.includes(node) || !hit.takesEffect()) continue;
      fault.count({ atMs: this.#book.nowMs, node, address });
      return how;
    }
    return 'accept';
  }

  #effectOf(spec: ClientFaultSpec): Effect {
    if ('error' in spec) {
      const reply = errorOf(spec.error);
      return { words: `replies ${fromByteString(reply.text)}`, fateOf: () => ({ kind: 'answer', reply }) };
    }
    if ('moved' in spec) return redirectionEffect('MOVED', spec.moved, spec.slot);
    if ('ask' in spec) return redirectionEffect('ASK', spec.ask, spec.slot);
    if ('delay' in spec) return this.#delayEffect(spec);
    if ('hold' in spec) {
      const at = spec.hold;
      const held = new HeldCalls(this.#network, this.#book);
      return { words: `holds the ${at}`, held, fateOf: ({ call }) => held.hold(call, at, 'by-hand') };
    }
    if ('reset' in spec) return endingEffect('reset', spec.reset);
    if ('close' in spec) return endingEffect('close', spec.close);
    if ('stall' in spec) return endingEffect('stall', spec.stall);
    if ('handler' in spec) return handlerEffect(spec.handler);
    const { ending = 'close' } = spec;
    if ('closeAfterReplies' in spec) return lastReplyEffect(spec.closeAfterReplies, ending);
    const bytes = spec.truncate;
    return {
      words: `truncates the reply after ${bytes} byte(s)`,
      fateOf: () => ({ kind: 'run', reply: { kind: 'cut', bytes, ending } }),
    };
  }

  #delayEffect(spec: Extract<ClientFaultSpec, { delay: unknown }>): Effect {
    const { minMs, maxMs } = delayRange(CALL, spec.delay);
    const at = spec.at ?? 'reply';
    const clock = spec.clock ?? 'virtual';
    const held = new HeldCalls(this.#network, this.#book);
    return {
      words: `delays the ${at} by ${minMs === maxMs ? minMs : `${minMs} to ${maxMs}`} ms of ${clock} time`,
      held,
      fateOf: ({ call }) => {
        const afterMs = minMs + (maxMs > minMs ? this.#book.random.below(maxMs - minMs + 1) : 0);
        return held.hold(call, at, { clock, afterMs });
      },
    };
  }
}

function endingEffect(ending: Ending, at: StrikesAt): Effect {
  const fate: CommandFate =
    at === 'command'
      ? { kind: 'end', how: ending }
      : { kind: 'run', reply: { kind: 'cut', bytes: 0, ending } };
  return { words: `${ending} at the ${at}`, fateOf: () => fate };
}

function redirectionEffect(
  word: 'MOVED' | 'ASK',
  place: TestNode | string,
  slot: number | undefined,
): Effect {
  const address = (): string => {
    if (typeof place === 'string') return place;
    const { host, port } = clientAddressOf(place);
    return `${host}:${port}`;
  };
  return {
    words: `replies ${word} to ${address()}`,
    fateOf: ({ call }) => ({
      kind: 'answer',
      reply: new ErrorReply(`${word} ${slot ?? call.slot ?? 0} ${toByteString(address())}`),
    }),
  };
}

function lastReplyEffect(count: number, ending: Ending): Effect {
  const replies = new WeakMap<object, number>();
  return {
    words: `ends connections after ${count} repl${count === 1 ? 'y' : 'ies'}`,
    decidesItself: true,
    fateOf: ({ session }) => {
      const seen = (replies.get(session) ?? 0) + 1;
      replies.set(session, seen);
      return seen === count ? { kind: 'run', reply: { kind: 'last', ending } } : null;
    },
  };
}

function handlerEffect(given: CommandHandler): Effect {
  const handler = answersAtOnce(CALL, 'handler', given, 'a call');
  return {
    words: 'handled by the test',
    decidesItself: true,
    fateOf: ({ call }) => {
      const answer = handler(call);
      return answer === undefined ? null : { kind: 'answer', reply: replyOf(answer) };
    },
  };
}

/** @throws RedisTestClusterError INVALID_ARGUMENT, which the client gets as an error. */
function replyOf(answer: HandlerReply): Reply {
  if (answer === null || typeof answer === 'bigint') return answer;
  if (typeof answer === 'string') return toByteString(answer);
  if (typeof answer === 'number') return Number.isInteger(answer) ? answer : String(answer);
  if (answer instanceof Error || types.isNativeError(answer)) return errorOf(answer.message);
  if (ArrayBuffer.isView(answer)) return bytesToByteString(answer);
  if (Array.isArray(answer)) return answer.map((item) => replyOf(item as HandlerReply));
  if (typeof answer === 'object' && 'status' in answer) return new SimpleString(toByteString(answer.status));
  return invalid(
    CALL,
    `a handler must return a string, a number, null, an array, an Error or { status }, got ${show(answer)}`,
  );
}
