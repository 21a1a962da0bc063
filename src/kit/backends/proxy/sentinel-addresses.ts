/**
 * Rewrites the node addresses in a real Sentinel's replies and events. Clients get the addresses of our
 * proxies instead, or those that the test has set with mapAddresses().
 */
import type { AdvertisedAddress } from '../../../server/cluster/describe/endpoint.js';
import {
  decodeReplyItem,
  encodeReplyItem,
  type ReplyFrame,
  type ReplyItem,
} from '../../../server/resp/reply-decoder.js';

/** Maps the address that a server announces to the address that clients should use. */
type RelayAt = (host: string, port: number) => AdvertisedAddress | undefined;

/** Matches `ip:port` or `ip port`, as in a Sentinel's instance names, events and INFO. */
const ADDRESS = /\b(\d+(?:\.\d+){3})([ :])(\d+)\b/g;
const FIELD_PAIRS = [
  ['ip', 'port'],
  ['master-host', 'master-port'],
];

export function withRelayAddresses(frame: ReplyFrame, relayAt: RelayAt): ReplyFrame {
  const reply = decodeReplyItem(frame);
  rewrite(reply, relayAt);
  return [encodeReplyItem(reply)];
}

export function textWithRelayAddresses(text: string, relayAt: RelayAt): string {
  return text.replace(ADDRESS, (address, host: string, separator: string, port: string) => {
    const relay = relayAt(host, Number(port));
    return relay === undefined ? address : `${relay.host}${separator}${relay.port}`;
  });
}

function rewrite(item: ReplyItem, relayAt: RelayAt): void {
  item.text &&= textWithRelayAddresses(item.text, relayAt);
  const items = item.items ?? [];
  const fieldOf = (name: string): ReplyItem | undefined =>
    items.find((_, index) => index % 2 === 1 && items[index - 1]?.text === name);
  // GET-MASTER-ADDR-BY-NAME replies with just a host and a port.
  const pairs = items.length === 2 ? [items] : FIELD_PAIRS.map((names) => names.map(fieldOf));
  for (const [host, port] of pairs) {
    const relay = relayAt(host?.text ?? '', Number(port?.text));
    if (relay === undefined || host === undefined || port === undefined) continue;
    host.text = relay.host;
    port.text = String(relay.port);
  }
  for (const inner of items) rewrite(inner, relayAt);
}
