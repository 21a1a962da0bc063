/** A server that runs elsewhere. start() and kill() only connect to it and disconnect from it. */
import { RedisTestClusterError } from '../../../base/error.js';
import { keepProcessAliveUntil } from '../../../runtime/natives.js';
import type { NodePorts } from '../../../server/io/node-ports.js';
import type { ProcessState } from '../../../server/virtual-network/node-process.js';
import type { BackendNode, BackendOptions, Disk, NodeAddress } from '../backend.js';
import { withRealTimeout } from '../process/real-time.js';
import { CommandConnection } from '../process/server-commands.js';
import type { ServerEndpoint } from '../process/server-endpoint.js';
import { type ServerOwner, ServerProcess } from '../process/server-process.js';
import { untilServing } from '../process/server-start.js';

export class AttachedServer extends ServerProcess implements BackendNode {
  readonly disk: Disk = { files: [], erase: () => undefined };
  protected readonly replyTimeoutMs = 2000;
  protected readonly isAlive = false;
  protected readonly nodesConf: () => string;

  constructor(
    backend: ServerOwner,
    ports: NodePorts,
    endpoint: ServerEndpoint,
    config: BackendOptions['config'],
    nodesConf: string,
  ) {
    super(backend, ports, endpoint, config);
    this.nodesConf = () => nodesConf;
  }

  /** A server that does not reply counts as paused. */
  get state(): ProcessState {
    if (!this.isRunning) return 'stopped';
    return this.node.isFrozen ? 'paused' : 'running';
  }

  get addressForNodes(): NodeAddress {
    const { ip = '', port = 0, tlsPort = 0, busPort = 0 } = this.node.cluster?.state.myself ?? {};
    return {
      ip: ip || this.endpoint.host,
      port: (this.endpoint.tls === null ? port : tlsPort) || port,
      busPort,
    };
  }

  async replies(): Promise<boolean> {
    const probe = new CommandConnection(this.endpoint);
    const reply = await withRealTimeout(this.replyTimeoutMs, probe.run('PING')).catch(() => undefined);
    probe.close();
    return reply !== undefined;
  }

  /** Sends SHUTDOWN. On success the server closes the connection instead of replying. */
  async shutDown(): Promise<void> {
    if (!this.isConnected) return;
    const reply = await keepProcessAliveUntil(this.control.run('SHUTDOWN', 'NOSAVE', 'NOW')).catch(
      () => null,
    );
    if (reply instanceof Error) throw new RedisTestClusterError('COMMAND_FAILED', reply.message);
  }

  kill(): void {
    if (!this.isRunning) return;
    this.disconnect();
    this.log('notice', 'disconnected');
  }

  /**
   * Does nothing, like resume(), saveData() and loseIdentity(). On a cluster from attachCluster(), these
   * operations are refused before they get here.
   */
  pause(): void {}
  resume(): void {}
  saveData(): void {}
  loseIdentity(): void {}

  protected async launch(control: CommandConnection): Promise<void> {
    const problem = await untilServing({ startLimitMs: this.replyTimeoutMs }, control, true);
    if (problem !== null) throw new RedisTestClusterError('START_FAILED', problem);
  }
}
