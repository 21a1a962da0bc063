import { expect, it } from 'vitest';
import { startServer } from '../../../src/index.js';

const items = (prefix: string, length: number) => Array.from({ length }, (_, index) => `${prefix}${index}`);

it.each([
  [['BF.RESERVE k 0.001 2', 'BF.MADD k a b c'], 'BF.MEXISTS k a c z', [1, 1, 0]],
  [['CF.RESERVE k 4', 'CF.INSERT k ITEMS a b c d e f g', 'CF.DEL k b'], 'CF.MEXISTS k a b g', [1, 0, 1]],
  [['CMS.INITBYDIM k 100 4', 'CMS.INCRBY k a 5 b 7'], 'CMS.QUERY k a b z', [5, 7, 0]],
  [['TOPK.RESERVE k 2 50 3 0.9', 'TOPK.INCRBY k a 5 b 9 c 20'], 'TOPK.LIST k WITHCOUNT', ['c', 20, 'b', 9]],
  [['TDIGEST.CREATE k', 'TDIGEST.ADD k 3 1 2'], 'TDIGEST.QUANTILE k 0 0.5 1', ['1', '2', '3']],
])('%j survives DEBUG RELOAD', async (writes, read, expected) => {
  await using server = await startServer({ modules: ['bloom'], config: { 'enable-debug-command': 'yes' } });
  const send = (line: string) => server.primary.command(...(line.split(' ') as [string, ...string[]]));
  for (const line of [...writes, 'DEBUG RELOAD']) await send(line);
  expect(await send(read)).toEqual(expected);
});

it.each(['BF', 'CF'])('a growing %s filter forgets nothing and has few false positives', async (family) => {
  await using server = await startServer({ modules: ['bloom'] });
  await server.primary.command(`${family}.INSERT`, 'k', 'CAPACITY', '1000', 'ITEMS', ...items('in', 2000));
  expect(await server.primary.command(`${family}.MEXISTS`, 'k', ...items('in', 2000))).not.toContain(0);
  const others = (await server.primary.command(`${family}.MEXISTS`, 'k', ...items('out', 2000))) as number[];
  expect(others.filter(Boolean).length).toBeLessThan(family === 'BF' ? 30 : 100);
});

it('a filter above the size limit is refused', async () => {
  await using server = await startServer({ modules: ['bloom'] });
  await expect(server.primary.command('BF.RESERVE', 'k', '0.0001', '1000000000')).rejects.toThrow(
    'Insufficient memory',
  );
  expect(await server.primary.command('EXISTS', 'k')).toBe(0);
});

it('the bf-* and cf-* directives set the defaults of new filters', async () => {
  const config = { 'bf-error-rate': 0.001, 'bf-initial-size': 50, 'cf-bucket-size': 4 };
  await using server = await startServer({ modules: ['bloom'], config });
  const send = (line: string) => server.primary.command(...(line.split(' ') as [string, ...string[]]));
  await send(
    'CONFIG SET bf-expansion-factor 3 cf-initial-size 8 cf-max-iterations 5 cf-expansion-factor 2 cf-max-expansions 2',
  );
  await send('CONFIG REWRITE');
  await server.primary.restart();
  await send('BF.ADD b x');
  expect(await send('BF.DEBUG b')).toContainEqual(expect.stringContaining('capacity:50 size:1 ratio:0.0005'));
  expect(await send('BF.INFO b EXPANSION')).toEqual([3]);
  expect(await send(`CF.INSERT c ITEMS ${items('in', 40).join(' ')}`)).toContain(-1);
  expect(await send('CF.DEBUG c')).toMatch(/^bktsize:4 buckets:2 .* filters:2 max_iterations:5 expansion:2$/);
  for (const setting of ['bf-error-rate 1', 'bf-error-rate nan', 'bf-initial-size 0', 'cf-bucket-size 256'])
    await expect(send(`CONFIG SET ${setting}`)).rejects.toThrow('CONFIG SET failed');
});

it('the bf-* and cf-* directives are unknown without the module', async () => {
  await using server = await startServer({ modules: ['json'] });
  expect(await server.primary.command('CONFIG', 'GET', '[bc]f-*', 'bf-error-rate')).toEqual([]);
  await expect(server.primary.command('CONFIG', 'SET', 'cf-bucket-size', '4')).rejects.toThrow(
    'Unknown option',
  );
  await expect(startServer({ config: { 'bf-initial-size': 5 } })).rejects.toThrow(
    "needs the option modules: ['bloom']",
  );
});

it('the bf-* directives are accepted together with TLS', async () => {
  await using server = await startServer({ modules: true, tls: true, config: { 'bf-initial-size': 5 } });
  expect(await server.primary.command('CONFIG', 'GET', 'bf-initial-size')).toEqual(['bf-initial-size', '5']);
});

it('a Top-K list evicts items with equal counts in heap order, also after DEBUG RELOAD', async () => {
  await using server = await startServer({ modules: ['bloom'], config: { 'enable-debug-command': 'yes' } });
  await server.primary.command('TOPK.RESERVE', 'k', '3', '1000', '4', '0.9');
  await server.primary.command('TOPK.ADD', 'k', 'x', 'y');
  await server.primary.command('DEBUG', 'RELOAD');
  expect(await server.primary.command('TOPK.ADD', 'k', 'z', 'v', 'w')).toEqual([null, 'x', 'z']);
});
