/** Faults on the commands and connections of clients. */

import { types } from 'node:util';
import type { MatchRecord } from '../../../api/protocol.js';
import type { FaultPhase, HandlerReply, RefuseOptions } from '../../../api/types/client-faults.js';
import type { HitOptions } from '../../../api/types/faults.js';
import { assertNesting, describeValue, throwInvalidArgument } from '../../../base/arguments.js';
import { captureCallSite } from '../../../base/call-site.js';
import { requireSyncCallback } from '../../../base/sync-callback.js';
import { countWithNoun } from '../../../base/words.js';
import { failUnlessMatched } from '../../../runners/unmatched-faults.js';
import type { CommandAction, DisconnectMode } from '../../../server/node/clients/command-interceptor.js';
import { bytesToByteString, fromByteString, toByteString } from '../../../server/resp/byte-string.js';
import { ErrorReply, type Reply, SimpleString } from '../../../server/resp/reply.js';
import type { DeploymentState } from '../deployment-state.js';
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
import type { ActiveFaults } from './active-faults.js';
import { callPredicate, describeCalls, type IncomingCall } from './call-filter.js';
import { faultCheckListeners, matchRecorders } from './checked-faults.js';
import { redactedArguments } from './command-call.js';
import { errorReplyOf } from './error-prefixes.js';
import { Fault } from './fault.js';
import { HoldingFault } from './fault-handles.js';
import { HeldCalls } from './held-calls.js';
import { FaultTrigger, parseFaultDelay } from './triggers.js';
import { type FaultMatchWatcher, watchMatches } from './unmatched-commands.js';

const CALL = 'inject()';

/** A fault on clients. Its hits are the commands that triggered it. */
export class ClientFault extends HoldingFault<CommandCall, HeldCall> {}

/** Decides what one fault does to a command. Returns null to leave the command to older faults. */
type Rule = (incoming: IncomingCall) => CommandAction | null;

/** What an injected fault does to the commands that match its filter. */
interface Effect {
  readonly words: string;
  readonly actionOf: Rule;
  /**
   * Whether `actionOf` may leave alone a command that matches the fault's filter. Such a command does not
   * count for the options `times`, `after` and `probability`.
   */
  readonly isSelective?: boolean;
  readonly held?: HeldCalls;
}

type KitSubset = DeploymentState & {
  readonly faults: ActiveFaults;
  readonly lifecycle: { onLastUse(run: () => void): void };
};

export class ClientFaults {
  /** False in the runs of explore() and simulate(), where a fault often gets no chance to match. */
  failsIfUnmatched = true;
  readonly #kit: KitSubset;
  /** The rules of the active command faults, newest first. */
  #rules: readonly Rule[] = [];
  /** The watches of the active faults that the user has injected. */
  #watches: readonly FaultMatchWatcher[] = [];
  #refusals: readonly ((node: TestNode, address: string) => 'reset' | 'stall' | null)[] = [];
  /** The faults that keep the port of a node closed, oldest first. */
  readonly #closedPorts = new Map<Fault<RefusedConnection>, TestNode>();

  constructor(kit: KitSubset) {
    this.#kit = kit;
  }

  get isEmpty(): boolean {
    return this.#rules.length === 0;
  }

  /**
   * Starts a fault on the commands that match the filter.
   * @param nodes the affected nodes; null for all.
   * @param entry the method that the user has called. The kit omits it for its own faults, which may stay unmatched.
   * @throws RedisTestClusterError INVALID_ARGUMENT
   */
  inject(
    nodes: readonly TestNode[] | null,
    spec: ClientFaultSpec,
    filter: CallFilter & HitOptions,
    entry?: (...args: never[]) => unknown,
  ): ClientFault {
    const isSelected = callPredicate(CALL, filter, this.#kit.backend.modules, 'handler' in spec);
    const hit = new FaultTrigger(filter, this.#kit.faults.random);
    const { words, actionOf, isSelective = false, held } = this.#effectOf(spec);
    let watch: FaultMatchWatcher | null = null;
    const rule: Rule = (incoming) => {
      if (hit.isSpent || nodes?.includes(incoming.call.node) === false) return null;
      if (!isSelected(incoming)) {
        watch?.reject(incoming);
        return null;
      }
      if (!isSelective && !hit.triggers()) return null;
      const action = actionOf(incoming);
      if (action === null || (isSelective && !hit.triggers())) return null;
      fault.count({ ...incoming.call, args: redactedArguments(incoming) });
      return action;
    };
    this.#rules = [rule, ...this.#rules];
    const where = nodes === null ? '' : ` at ${nodes.map(({ name }) => name).join(', ')}`;
    const fault = new ClientFault(this.#kit.faults, `${words}: ${describeCalls(filter)}${where}`, () => {
      this.#rules = this.#rules.filter((other) => other !== rule);
      this.#watches = this.#watches.filter((other) => other !== watch);
      held?.end();
    });
    fault.holding = () => held?.list ?? [];
    this.#kit.faults.hitRules.set(fault, hit);
    const recordMatches = (record: MatchRecord): void => {
      const others = this.#watches.filter((other) => other !== watch);
      watch = watchMatches(this.#kit, nodes, filter, record);
      this.#watches = [...others, watch];
      faultCheckListeners.set(fault, () => {
        record.isExcused = true;
      });
    };
    matchRecorders.set(fault, recordMatches);
    if (entry !== undefined && this.failsIfUnmatched) {
      const record = failUnlessMatched(this.#kit, captureCallSite(entry), fault.description, filter);
      if (record !== null) recordMatches(record);
    }
    return fault;
  }

  /**
   * Starts a fault that refuses, resets or stalls new connections to a node.
   * @throws RedisTestClusterError INVALID_ARGUMENT
   */
  refuse(node: TestNode, { how = 'refuse', ...options }: RefuseOptions): Fault<RefusedConnection> {
    if (how === 'refuse') return this.#closePort(node, options);
    const { faults, clockController } = this.#kit;
    const hit = new FaultTrigger(options, faults.random);
    const refusal = (target: TestNode, address: string) => {
      if (target !== node || !hit.triggers()) return null;
      fault.count({ atMs: clockController.clock.nowMs(), node, address });
      return how;
    };
    this.#refusals = [refusal, ...this.#refusals];
    const words = how === 'reset' ? 'resets new connections' : 'never replies on new connections';
    const fault = new Fault<RefusedConnection>(faults, `${words}: ${node.name}`, () => {
      this.#refusals = this.#refusals.filter((other) => other !== refusal);
    });
    faults.hitRules.set(fault, hit);
    return fault;
  }

  #closePort(node: TestNode, options: HitOptions): Fault<RefusedConnection> {
    if (Object.values(options).some((value) => value !== undefined))
      throwInvalidArgument(
        'refuseConnections()',
        "a closed port refuses every client. For times, after or probability, use { how: 'reset' }",
      );
    node.ports.refuseClients();
    this.#kit.network.onLossChanged();
    const fault = new Fault<RefusedConnection>(this.#kit.faults, `refuses connections: ${node.name}`, () => {
      this.#closedPorts.delete(fault);
      // If another program has taken the port meanwhile, the node stays without clients until it is restarted.
      node.ports.admitClients().catch(() => undefined);
      this.#kit.network.onLossChanged();
    });
    this.#closedPorts.set(fault, node);
    return fault;
  }

  /**
   * Counts a refused connection as a hit of the newest fault that closes the port. The client's own port is
   * unknown, and is recorded as 0.
   */
  onPortClosed(node: TestNode): void {
    const [fault] = [...this.#closedPorts].findLast(([, closed]) => closed === node) ?? [];
    fault?.count({ atMs: this.#kit.clockController.clock.nowMs(), node, address: '127.0.0.1:0' });
  }

  actionOf(incoming: IncomingCall): CommandAction | null {
    // A user's handler may end faults, or throw.
    const watches = this.#watches;
    try {
      for (const rule of this.#rules) {
        const action = rule(incoming);
        if (action !== null) return action;
      }
      return null;
    } finally {
      for (const watch of watches) watch.see(incoming);
    }
  }

  onConnect(node: TestNode, address: string): 'accept' | 'reset' | 'stall' {
    for (const refusal of this.#refusals) {
      const how = refusal(node, address);
      if (how !== null) return how;
    }
    return 'accept';
  }

  #effectOf(spec: ClientFaultSpec): Effect {
    if ('error' in spec) {
      const reply = errorReplyOf(spec.error);
      return { words: `replies ${fromByteString(reply.text)}`, actionOf: () => ({ kind: 'answer', reply }) };
    }
    if ('moved' in spec) return redirectionEffect('MOVED', spec.moved, spec.slot);
    if ('ask' in spec) return redirectionEffect('ASK', spec.ask, spec.slot);
    if ('delay' in spec) return this.#delayEffect(spec);
    if ('hold' in spec) {
      const at = spec.hold;
      const held = new HeldCalls(this.#kit);
      return { words: `holds the ${at}`, held, actionOf: ({ call }) => held.hold(call, at) };
    }
    if ('reset' in spec) return endingEffect('reset', spec.reset);
    if ('close' in spec) return endingEffect('close', spec.close);
    if ('stall' in spec) return endingEffect('stall', spec.stall);
    if ('handler' in spec) return handlerEffect(spec.handler);
    const { ending = 'close' } = spec;
    if ('closeAfterReplies' in spec) return lastReplyEffect(spec.closeAfterReplies, ending);
    const bytes = spec.truncate;
    return {
      words: `truncates the reply after ${countWithNoun(bytes, 'byte')}`,
      actionOf: () => ({ kind: 'run', reply: { kind: 'cut', bytes, ending } }),
    };
  }

  #delayEffect(spec: Extract<ClientFaultSpec, { delay: unknown }>): Effect {
    const { words, drawMs } = parseFaultDelay(CALL, spec.delay, this.#kit.faults.random);
    const at = spec.at ?? 'reply';
    const clock = spec.clock ?? 'virtual';
    const held = new HeldCalls(this.#kit);
    return {
      words: `delays the ${at} by ${words} of ${clock} time`,
      held,
      actionOf: ({ call }) => held.hold(call, at, { clock, ms: drawMs() }),
    };
  }
}

function endingEffect(ending: DisconnectMode, at: FaultPhase): Effect {
  const action: CommandAction =
    at === 'command' ? { kind: 'end', how: ending } : { kind: 'run', reply: { kind: 'lost', ending } };
  return { words: `${ending} at the ${at}`, actionOf: () => action };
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
    actionOf: ({ call }) => ({
      kind: 'answer',
      reply: new ErrorReply(`${word} ${slot ?? call.slot ?? 0} ${toByteString(address())}`),
    }),
  };
}

function lastReplyEffect(count: number, ending: DisconnectMode): Effect {
  const replies = new WeakMap<object, number>();
  return {
    words: `ends connections after ${count} repl${count === 1 ? 'y' : 'ies'}`,
    isSelective: true,
    actionOf: ({ session }) => {
      const seen = (replies.get(session) ?? 0) + 1;
      replies.set(session, seen);
      return seen === count ? { kind: 'run', reply: { kind: 'last', ending } } : null;
    },
  };
}

function handlerEffect(given: CommandHandler): Effect {
  const handler = requireSyncCallback(CALL, 'handler', given);
  return {
    words: 'handled by the test',
    isSelective: true,
    actionOf: ({ call }) => {
      const answer = handler(call);
      return answer === undefined ? null : { kind: 'answer', reply: replyOf(answer) };
    },
  };
}

/**
 * Converts the return value of a test's handler to a reply.
 * @throws RedisTestClusterError INVALID_ARGUMENT, which the client gets as an error.
 */
function replyOf(answer: HandlerReply, depth = 0): Reply {
  assertNesting(CALL, depth);
  if (answer === null || typeof answer === 'bigint') return answer;
  if (typeof answer === 'string') return toByteString(answer);
  if (typeof answer === 'number') return Number.isInteger(answer) ? answer : String(answer);
  if (answer instanceof Error || types.isNativeError(answer)) return errorReplyOf(answer.message);
  if (ArrayBuffer.isView(answer)) return bytesToByteString(answer);
  if (Array.isArray(answer)) return answer.map((item) => replyOf(item as HandlerReply, depth + 1));
  if (typeof answer === 'object' && 'status' in answer) return new SimpleString(toByteString(answer.status));
  return throwInvalidArgument(
    CALL,
    `a handler must return a string, a number, null, an array, an Error or { status }, got ${describeValue(answer)}`,
  );
}
