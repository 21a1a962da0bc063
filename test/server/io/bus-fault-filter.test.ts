// Rules of the network on messages that come over sockets: hold, delay and drop keep the order of each link.
import { describe, expect, it } from 'vitest';
import type { BusMessage } from '../../../src/server/cluster/bus/message.js';
import { BusFaultFilter } from '../../../src/server/io/bus-fault-filter.js';
import type { BusTcpLink } from '../../../src/server/io/bus-tcp-link.js';
import { VirtualClock } from '../../../src/server/time/virtual-clock.js';
import { type FrameVerdict, Network } from '../../../src/server/virtual-network/network.js';

/** Creates bus rules with strings for links and messages. `verdictOn` is called for each message. */
function gateWith(verdictOn: (message: string) => FrameVerdict) {
  const clock = new VirtualClock(0);
  const network = new Network(clock);
  const delivered: string[] = [];
  const rules = new BusFaultFilter({
    network,
    frameOf: (_link, message) => ({
      from: 'x',
      to: 'y',
      traffic: 'bus',
      step: 'data',
      payload: message,
      bytes: 1,
    }),
    deliver: (link, message) => delivered.push(`${link as unknown as string}${message as unknown as string}`),
  });
  const remove = network.addRule(({ payload }) => verdictOn(payload as string));
  const push = (link: string, message: string): void =>
    rules.push(link as unknown as BusTcpLink, message as unknown as BusMessage);
  const release = (): void => {
    network.rulesChanged();
    clock.runDue();
  };
  return { clock, delivered, rules, push, release, remove, network };
}

describe('fault rules on bus sockets', () => {
  it('hold a matching message and all later ones on its link, but not those on other links', () => {
    let cut = true;
    const { clock, delivered, push, release } = gateWith((message) =>
      cut && message === '1' ? 'hold' : 'pass',
    );
    for (const message of ['0', '1', '2']) push('a', message);
    push('b', '2');
    expect(delivered).toEqual(['a0', 'b2']);
    release();
    expect(delivered).toEqual(['a0', 'b2']);
    cut = false;
    release();
    push('a', '3');
    clock.runDue();
    expect(delivered).toEqual(['a0', 'b2', 'a1', 'a2', 'a3']);
  });

  it('delay a message without letting later ones overtake it', () => {
    const { clock, delivered, push, release } = gateWith((message) =>
      message === '1' ? { delayMs: 50 } : 'pass',
    );
    for (const message of ['1', '2']) push('a', message);
    release();
    clock.advanceTo(49);
    expect(delivered).toEqual([]);
    clock.advanceTo(50);
    expect(delivered).toEqual(['a1', 'a2']);
  });

  it('drop a message without holding up the next one', () => {
    const { delivered, push } = gateWith((message) => (message === '1' ? 'drop' : 'pass'));
    for (const message of ['1', '2']) push('a', message);
    expect(delivered).toEqual(['a2']);
  });

  it('discard the held and delayed messages of a closed link', () => {
    let cut = true;
    const { clock, delivered, rules, push, release } = gateWith((message) =>
      cut ? 'hold' : { delayMs: Number(message) },
    );
    push('a', '1');
    rules.forget('a' as unknown as BusTcpLink);
    cut = false;
    push('b', '10');
    rules.forget('b' as unknown as BusTcpLink);
    release();
    clock.advanceTo(100);
    expect(delivered).toEqual([]);
  });
});
