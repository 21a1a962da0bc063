/** Runs scripts, one at a time: EVAL and FCALL (scriptPrepareForRun and scriptResetRun of script.c). */

import type { CommandContext, DebugSwitches, NodeContext } from '../../commands/context.js';
import type { RunningScriptInfo } from '../../commands/scripting-api.js';
import { mustObeyClient } from '../../commands/session.js';
import type { RedisVersion } from '../../releases/releases.js';
import { until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  BUSY_FUNCTION,
  BUSY_SCRIPT,
  MASTER_DOWN,
  NO_REPLICAS,
  NOT_BUSY,
  SCRIPT_IN_CLUSTER,
  SCRIPT_ON_STALE_REPLICA,
  SCRIPT_OUT_OF_MEMORY,
  UNKILLABLE,
  UNKILLABLE_FROM_MASTER,
  WRITING_SCRIPT_ON_REPLICA,
  WRITING_SCRIPT_READONLY,
  writingScriptRefused,
} from '../../resp/errors/index.js';
import { ErrorReply, NO_REPLY, OK, type Reply } from '../../resp/reply.js';
import type { ScriptEnvironment } from '../../scripting/environment.js';
import { SUSPENDED } from '../../scripting/script-run.js';
import type { ScriptFlag } from '../../scripting/shebang.js';
import type { ClientSession, SessionOwner } from '../clients/client-session.js';
import type { PendingPushes } from '../clients/pending-pushes.js';
import type { Propagation } from '../execution/propagation.js';
import type { ScriptingHost } from '../node-host.js';
import { RunningScript, type ScriptCallHost } from './script-calls.js';
import { createScriptSession, prepareScriptSession } from './script-session.js';

/** These releases count a script at its start, so a later failure has to be counted separately. */
const countsAtBeginning = until('7.2');

export interface ScriptRunnerHost extends ScriptCallHost {
  readonly version: RedisVersion;
  readonly clients: SessionOwner;
  readonly context: NodeContext;
  readonly propagation: Propagation;
  readonly pendingPushes: PendingPushes;
  readonly debugSwitches: DebugSwitches;
  /** Schedules `step`, which resumes the script that has yielded. */
  continueScript(step: () => void, busy: boolean): void;
  endScript(): void;
}

export interface ScriptProgram {
  readonly kind: 'eval' | 'function';
  readonly environment: ScriptEnvironment;
  /** The Lua reference of the compiled script or function in `environment`. */
  readonly reference: number;
  /** The script's SHA1, or the function's name. */
  readonly name: string;
  /** The flags of the function or of the script's shebang; null for a script without one. */
  readonly flags: ReadonlySet<ScriptFlag> | null;
  /** Whether the calling command is read-only, such as EVAL_RO. */
  readonly readOnly: boolean;
  /** The command that runs the script. */
  readonly argv: readonly ByteString[];
  readonly keys: readonly ByteString[];
  readonly args: readonly ByteString[];
}

/** A script that is running or has yielded. */
interface Run {
  readonly program: ScriptProgram;
  readonly running: RunningScript;
}

export class ScriptRunner {
  readonly #host: ScriptRunnerHost;
  readonly #lua: ScriptingHost;
  #session: ClientSession | null = null;
  #run: Run | null = null;
  #left = false;
  #busy = false;
  /** Commands from the master, which wait until the script ends. */
  #held: (() => void)[] = [];

  constructor(host: ScriptRunnerHost, lua: ScriptingHost) {
    this.#host = host;
    this.#lua = lua;
  }

  /** A script has yielded and not ended. */
  get hasYielded(): boolean {
    return this.#left;
  }

  /** How often the running script has called TIME. */
  get timeReads(): number {
    return this.#run?.running.timeReads ?? 0;
  }

  /**
   * The BUSY error that most commands get once a script has run past busy-reply-threshold; null otherwise.
   */
  get busyError(): ErrorReply | null {
    if (!this.#busy || this.#run === null) return null;
    return this.#run.program.kind === 'eval' ? BUSY_SCRIPT : BUSY_FUNCTION;
  }

  /** The running script, the command that called it, and its real duration. */
  get running(): RunningScriptInfo | null {
    if (this.#run === null) return null;
    const { kind, name, argv } = this.#run.program;
    return { kind, name, argv, elapsedMs: Math.floor(this.#run.running.elapsedMs) };
  }

  run(context: CommandContext, program: ScriptProgram): Reply {
    const refusal = this.#refusalOf(context, program);
    if (refusal !== null) return refusal;
    const { flags } = program;
    this.#session ??= createScriptSession(this.#host.clients);
    prepareScriptSession(this.#session, context.session, this.#host.version);
    const running = new RunningScript(
      this.#host,
      this.#lua,
      program.kind,
      context,
      this.#session,
      {
        readOnly: program.readOnly || flags?.has('no-writes') === true,
        crossSlot: flags === null || flags.has('allow-cross-slot-keys'),
        inCluster: flags?.has('no-cluster') !== true,
        outOfMemory: flags?.has('allow-oom') === true,
        everyCommand: this.#host.debugSwitches.allowsAllInScripts,
      },
      program.keys[0],
    );
    running.mayYield =
      this.#lua.later !== null &&
      context.session.kind === 'normal' &&
      this.#host.propagation.depth === (this.#host.executor.isInExec ? 2 : 1);
    this.#run = { program, running };
    context.preventPropagation();
    const reply = this.#attempt(program, () => this.#start(program, running));
    if (reply === SUSPENDED) {
      this.#leave(running);
      return NO_REPLY;
    }
    this.#run = null;
    this.#countFailures(running, reply);
    return reply;
  }

  /** SCRIPT KILL and FUNCTION KILL. */
  kill(kind: 'eval' | 'function'): Reply {
    if (this.#run === null) return NOT_BUSY;
    const { running } = this.#run;
    if (running.obeys) return UNKILLABLE_FROM_MASTER;
    if (running.hasWritten) return UNKILLABLE;
    if (running.kind !== kind) return running.kind === 'eval' ? BUSY_SCRIPT : BUSY_FUNCTION;
    running.isKilled = true;
    return OK;
  }

  /** Runs `run` now, or when the current script has ended. */
  whenFree(run: () => void): void {
    if (this.#left) this.#held.push(run);
    else run();
  }

  /** Abandons the running script when the node stops. */
  stop(): void {
    this.#run = null;
  }

  #start(program: ScriptProgram, running: RunningScript): Reply | typeof SUSPENDED {
    const { environment, reference, name, keys, args } = program;
    const onError = (error: ErrorReply, isCounted: boolean): void => {
      if (isCounted) {
        running.countedErrors++;
        return;
      }
      running.hasFailed = true;
      this.#host.onErrorReply(running.caller.session as ClientSession, new ErrorReply(error.text));
    };
    const client = { protocol: running.caller.session.protocol, version: this.#host.version };
    return environment.start({ script: reference, name, keys, args, client, run: running, onError });
  }

  #attempt(
    { environment, name }: ScriptProgram,
    run: () => Reply | typeof SUSPENDED,
  ): Reply | typeof SUSPENDED {
    try {
      return run();
    } catch (error) {
      // The interpreter crashed: it ran out of stack or memory.
      environment.lua.engine.isBroken = true;
      const reason = error instanceof RangeError ? 'stack overflow' : 'not enough memory';
      this.#host.context.log('warning', `The Lua interpreter broke in script ${name}: ${String(error)}`);
      return new ErrorReply(`ERR Error running script ${name}, ${reason}`);
    }
  }

  /** Blocks the caller when the script first yields. Changes are propagated only when the script ends. */
  #leave({ caller }: RunningScript): void {
    this.#left = true;
    this.#host.propagation.enter();
    caller.session.block({ kind: 'script', timeoutAtMs: 0, onTimeout: () => NO_REPLY });
    this.#continueLater(caller);
  }

  #continueLater({ session }: CommandContext): void {
    const { pendingPushes } = this.#host;
    // Send pending pushes now, so that they do not go to the next client.
    if (pendingPushes.isPending) pendingPushes.reply(session as ClientSession, NO_REPLY);
    this.#checkThreshold();
    this.#host.continueScript(() => this.#goOn(), this.#busy);
  }

  /** A top-level error is counted like any command's. Errors nested in the reply count one failure each. */
  #countFailures({ caller, hasFailed, countedErrors }: RunningScript, reply: Reply): void {
    if (reply instanceof ErrorReply) return;
    const failures = countedErrors + (hasFailed ? 1 : 0);
    for (let failure = 0; failure < failures; failure++) this.#host.executor.countFailed(caller.command);
  }

  #checkThreshold(): void {
    const threshold = this.#host.context.config.values['busy-reply-threshold'];
    if (this.#busy || this.#run === null || threshold <= 0) return;
    const { program, running } = this.#run;
    if (running.elapsedMs < threshold) return;
    this.#busy = true;
    const command = program.kind === 'eval' ? 'SCRIPT KILL' : 'FUNCTION KILL';
    this.#host.context.log(
      'warning',
      `Slow script detected: still in execution after ${Math.floor(running.elapsedMs)} milliseconds. You can try killing the script using the ${command} command. Script name is: ${program.name}.`,
    );
  }

  #goOn(): void {
    const run = this.#run;
    if (run === null) return;
    const { program, running } = run;
    const session = running.caller.session as ClientSession;
    running.beginTurn();
    if (this.#busy) this.#host.executor.refreshTime();
    this.#host.executor.resumeFor(session, () => {
      const reply = this.#attempt(program, () => program.environment.resume());
      if (reply === SUSPENDED) this.#continueLater(running.caller);
      else this.#end(running, reply);
    });
  }

  #end(running: RunningScript, reply: Reply): void {
    const { caller } = running;
    const host = this.#host;
    this.#run = null;
    this.#left = false;
    this.#busy = false;
    host.endScript();
    const session = caller.session as ClientSession;
    this.#countFailures(running, reply);
    if (countsAtBeginning(host.version) && reply instanceof ErrorReply)
      host.executor.countFailed(caller.command);
    const rest = session.blocked?.proceed;
    const answer =
      rest === undefined
        ? reply
        : host.executor.resumeTransaction(session, running.called, reply, (late) => rest(late));
    host.executor.endScript(session);
    if (this.hasYielded) return;
    if (host.pendingPushes.isPending) {
      host.pendingPushes.reply(session, answer);
      session.unblock(NO_REPLY);
    } else {
      session.unblock(answer);
    }
    const held = this.#held;
    this.#held = [];
    for (const run of held) run();
  }

  #refusalOf({ session, node }: CommandContext, { flags, readOnly }: ScriptProgram): ErrorReply | null {
    const { replication, config, cluster } = node;
    const isReplica = replication.masterAddress() !== null;
    const isStale = isReplica && !replication.isMasterLinkUp() && !config.values['replica-serve-stale-data'];
    if (flags === null) return isStale ? MASTER_DOWN : null;
    if (flags.has('no-cluster') && cluster !== null) return SCRIPT_IN_CLUSTER;
    if (isStale && !flags.has('allow-stale')) return SCRIPT_ON_STALE_REPLICA;
    if (flags.has('no-writes')) return null;
    const obeys = mustObeyClient(session);
    if (isReplica && config.values['replica-read-only'] && !obeys) return WRITING_SCRIPT_ON_REPLICA;
    const misconf = node.persistence.writeRefusal;
    if (misconf !== null && !obeys) return writingScriptRefused(misconf);
    if (readOnly) return WRITING_SCRIPT_READONLY;
    if (!replication.hasEnoughGoodReplicas()) return NO_REPLICAS;
    const isOutOfMemory = config.values.maxmemory !== 0 && node.memory.isOutOfMemory;
    return isOutOfMemory && !flags.has('allow-oom') ? SCRIPT_OUT_OF_MEMORY : null;
  }
}
