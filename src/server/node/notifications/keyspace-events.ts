/** Keyspace events become messages to the subscribers of this node (notify.c). https://redis.io/docs/latest/develop/use/keyspace-notifications/ */
import type { NotificationClass } from '../../keyspace/host.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { PubSub } from './pub-sub.js';

export class KeyspaceEvents {
  readonly #pubSub: PubSub;
  /** The letters of notify-keyspace-events; null if they select no channel, as by default. */
  #classes: ReadonlySet<string> | null = null;
  #byKey = false;
  #byEvent = false;
  #byField = false;

  constructor(pubSub: PubSub) {
    this.#pubSub = pubSub;
  }

  /** @param letters the directive notify-keyspace-events. */
  configure(letters: ByteString): void {
    const asked = new Set(letters);
    this.#byKey = asked.has('K');
    this.#byEvent = asked.has('E');
    this.#byField = /[STIV]/.test(letters);
    this.#classes = this.#byKey || this.#byEvent || this.#byField ? asked : null;
  }

  asksFor(eventClass: NotificationClass): boolean {
    return this.#classes?.has(eventClass) === true;
  }

  /** Keyspace events are local to a node, and never go over the bus. */
  publish(event: string, key: ByteString, dbIndex: number, fields?: readonly ByteString[]): void {
    if (this.#byKey) this.#pubSub.publish(`__keyspace@${dbIndex}__:${key}`, event, false);
    if (this.#byEvent) this.#pubSub.publish(`__keyevent@${dbIndex}__:${event}`, key, false);
    if (this.#byField && fields !== undefined && fields.length > 0)
      this.#publishFields(event, key, dbIndex, fields);
  }

  /**
   * Publishes subkey notifications for these fields.
   * https://redis.io/docs/latest/develop/pubsub/subkeyspace-notifications/
   */
  #publishFields(event: string, key: ByteString, dbIndex: number, fields: readonly ByteString[]): void {
    const send = (letter: string, kind: string, subject: ByteString, message: ByteString): void => {
      if (this.#classes?.has(letter))
        this.#pubSub.publish(`__subkey${kind}@${dbIndex}__:${subject}`, message, false);
    };
    const list = fields.map((field) => `${field.length}:${field}`).join(',');
    send('S', 'space', key, `${event}|${list}`);
    send('T', 'event', event, `${key.length}:${key}|${list}`);
    if (!key.includes('\n')) for (const field of fields) send('I', 'spaceitem', `${key}\n${field}`, event);
    send('V', 'spaceevent', `${event}|${key}`, list);
  }
}
