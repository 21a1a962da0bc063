import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from 'ioredis';

export interface Order {
  id: string;
  cents: number;
}

type Entry = [id: string, fields: [name: string, json: string]];

/** Passes each order of the stream to `handle`, at least once. @returns a function that ends the loop. */
export async function consumeOrders(
  redis: Cluster,
  handle: (order: Order) => Promise<unknown>,
  onError: (error: unknown) => void,
): Promise<() => Promise<void>> {
  await redis.xgroup('CREATE', 'orders', 'billing', '0', 'MKSTREAM').catch((error: Error) => {
    if (!error.message.startsWith('BUSYGROUP')) throw error;
  });
  const reader = redis.duplicate().on('error', onError);
  let isRunning = true;

  async function read(from: '0' | '>'): Promise<Entry[]> {
    const reply = await reader.xreadgroup(
      'GROUP',
      'billing',
      'main',
      'BLOCK',
      5000,
      'STREAMS',
      'orders',
      from,
    );
    return (reply as [string, Entry[]][] | null)?.[0]?.[1] ?? [];
  }

  async function loop(): Promise<void> {
    while (isRunning) {
      try {
        // After a failure, some entries were delivered but not acknowledged.
        const pending = await read('0');
        for (const [id, [, json]] of pending.length > 0 ? pending : await read('>')) {
          await handle(JSON.parse(json));
          await redis.xack('orders', 'billing', id);
        }
      } catch (error) {
        onError(error);
        await sleep(1000);
      }
    }
  }

  const ended = loop();
  return async () => {
    isRunning = false;
    await ended;
    await reader.quit();
  };
}
