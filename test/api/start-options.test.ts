/** The option `engine` is checked by its schema, before anything starts. */
import { expect, it } from 'vitest';
import { startCluster } from '../../src/index.js';
import { errorMatching } from '../kit/components/testkit.js';

it.each([
  [7, "engine must be the name or the path of a server, such as 'valkey-server'"],
  [['redis-server'], 'engine must be the name or the path of a server'],
  [{ image: '' }, 'engine must be the name or the path of a server'],
  [{ command: [] }, 'engine.command must be a non-empty array'],
  [{ command: ['redis-server'], env: 'KEY=secret' }, /engine.env must be an object .*, got a string$/],
  [{ imag: 'redis' }, 'did you mean image?'],
])('the option engine refuses %j', async (engine, message) => {
  const start = startCluster({ engine: engine as never });
  await expect(start).rejects.toMatchObject(errorMatching('INVALID_ARGUMENT', ''));
  await expect(start).rejects.toThrow(message);
});
