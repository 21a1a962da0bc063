/** A subscriber without a socket, which records everything that it receives. */
import RedisParser from 'redis-parser';
import type { Cluster, CommandReply, TestNode } from '../../src/index.js';
import type { ClientSession } from '../../src/server/node/clients/client-session.js';
import { encodeRequest } from '../../src/server/resp/request-encoder.js';

export class RecordingSubscriber {
  /** Everything received since the last `take`. Errors are stored as their messages. */
  heard: CommandReply[] = [];
  isClosed = false;
  readonly #cluster: Cluster;
  readonly #node: TestNode;
  readonly #session: ClientSession;

  constructor(cluster: Cluster, node: TestNode) {
    this.#cluster = cluster;
    this.#node = node;
    const parser = new RedisParser({
      returnReply: (reply: CommandReply) => void this.heard.push(reply),
      returnError: (error: Error) => void this.heard.push(error.message),
    });
    const onClosed = (): void => {
      this.isClosed = true;
    };
    this.#session = node.process.acceptClient({
      remoteAddress: '127.0.0.1:0',
      localAddress: node.name,
      write: (bytes) => parser.execute(Buffer.from(bytes as string, 'latin1')),
      end: onClosed,
      destroy: onClosed,
    });
  }

  send(...argv: readonly string[]): this {
    const request = Buffer.from(encodeRequest(argv), 'latin1');
    this.#cluster.kit.clockController.input(() =>
      this.#node.process.deliver(() => this.#session.receive(request)),
    );
    return this;
  }

  /** Returns what was received so far, and clears it. */
  take(): CommandReply[] {
    const { heard } = this;
    this.heard = [];
    return heard;
  }
}
