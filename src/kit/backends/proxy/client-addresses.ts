/**
 * Translates client addresses in commands and replies, such as CLIENT KILL and CLIENT LIST. Clients reach a
 * real server through our proxy, so the server sees the proxy's addresses instead of theirs.
 */
import type { ByteString } from '../../../server/resp/byte-string.js';
import {
  decodeReplyItem,
  encodeReplyItem,
  type ReplyFrame,
  type ReplyItem,
} from '../../../server/resp/reply-decoder.js';

/** The `addr` and `laddr` of CLIENT LIST. */
interface SocketAddresses {
  readonly address: string;
  readonly localAddress: string;
}

const ADDRESS_FIELDS = / addr=(\S+) laddr=(\S+)/g;
/** How many client addresses are remembered. SLOWLOG and ACL LOG also name clients that have disconnected. */
const REMEMBERED = 20_000;

export class ClientAddressTranslator {
  readonly #ofClient = new Map<string, SocketAddresses>();
  readonly #onServer = new Map<string, string>();

  add({ address, localAddress }: SocketAddresses, onServer: SocketAddresses): void {
    this.#ofClient.delete(onServer.address);
    this.#ofClient.set(onServer.address, { address, localAddress });
    this.#onServer.set(address, onServer.address).set(localAddress, onServer.localAddress);
    const [oldest] = this.#ofClient.size > REMEMBERED ? this.#ofClient.keys() : [];
    if (oldest !== undefined) this.#ofClient.delete(oldest);
  }

  remove(client: SocketAddresses): void {
    this.#onServer.delete(client.address);
  }

  /** Translates the filters of CLIENT KILL and CLIENT LIST. */
  inRequest(argv: readonly ByteString[]): readonly ByteString[] {
    if (!/^(?:kill|list)$/i.test(argv[1] ?? '')) return argv;
    return argv.map((word, index) =>
      argv.length === 3 || /^(?:not-)?l?addr$/i.test(argv[index - 1] ?? '')
        ? (this.#onServer.get(word) ?? word)
        : word,
    );
  }

  /**
   * Replaces our proxy's socket addresses with those of the clients, in a reply such as that of CLIENT LIST.
   * @param command the command's name and subcommand in lower case.
   */
  inReply(command: string, frame: ReplyFrame, caller: SocketAddresses): ReplyFrame {
    if (!/^(?:client (?:info|list)|acl log|(?:slow|command)log get)$/.test(command)) return frame;
    const reply = decodeReplyItem(frame);
    if (command === 'client info')
      // Learn from CLIENT INFO which address the server sees for this client. Behind a NAT, that differs from
      // the address of our proxy's socket.
      for (const [, address = '', localAddress = ''] of reply.text?.matchAll(ADDRESS_FIELDS) ?? [])
        this.add(caller, { address, localAddress });
    if (command.endsWith('get')) for (const entry of reply.items ?? []) this.#inLogEntry(entry);
    else this.#inClientLines(reply);
    return [encodeReplyItem(reply)];
  }

  inMonitorLine(line: ByteString): ByteString {
    return line.replace(
      /(?<= \[\d+ )\S+(?=\] )/,
      (address) => this.#ofClient.get(address)?.address ?? address,
    );
  }

  #inLogEntry({ items }: ReplyItem): void {
    const client = items?.[4];
    if (client?.text != null) client.text = this.#ofClient.get(client.text)?.address ?? client.text;
  }

  #inClientLines(item: ReplyItem): void {
    for (const inner of item.items ?? []) this.#inClientLines(inner);
    item.text &&= item.text.replace(ADDRESS_FIELDS, (fields, address: string) => {
      const client = this.#ofClient.get(address);
      return client === undefined ? fields : ` addr=${client.address} laddr=${client.localAddress}`;
    });
  }
}
