import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { build } from 'rolldown';
import { beforeEach, describe, expect, it } from 'vitest';
import { cachedBuild } from '../../scripts/build/cache.js';
import { portableComments } from '../../scripts/build/code.js';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'rtc-build-'));
  write('src/a.ts', 'first');
  return () => rmSync(root, { recursive: true, force: true });
});

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

describe('the build cache', () => {
  const copySource = (afterwards = () => {}) =>
    cachedBuild(
      'copy',
      async (folder) => {
        writeFileSync(join(folder, 'out'), readFileSync(join(root, 'src/a.ts')));
        await Promise.resolve().then(afterwards);
      },
      root,
    );
  const resultIn = (folder: string) => readFileSync(join(folder, 'out'), 'utf8');

  it('does not build again after a change to a test', async () => {
    const first = await copySource();
    write('test/a.test.ts', '');
    expect(await copySource(expect.unreachable)).toBe(first);
  });

  it.each([
    'src/a.ts',
    'src/new/b.sh',
    'scripts/build/code.js',
    'package.json',
    'node_modules/.package-lock.json',
  ])('builds again after a change to %s, and keeps the earlier build that is still in use', async (path) => {
    const first = await copySource();
    write(path, 'other');
    expect(await copySource()).not.toBe(first);
    expect(resultIn(first)).toBe('first');
  });

  it('builds again if a source changes during the build', async () => {
    expect(resultIn(await copySource(() => write('src/a.ts', 'other')))).toBe('other');
  });

  it('does not use the result of a failed build', async () => {
    await expect(cachedBuild('copy', () => Promise.reject(new Error('broken')), root)).rejects.toThrow(
      'broken',
    );
    expect(resultIn(await copySource())).toBe('first');
  });

  it('gives concurrent builds complete results', async () => {
    expect((await Promise.all([copySource(), copySource()])).map(resultIn)).toEqual(['first', 'first']);
  });

  it('deletes an outdated build once the process that used it has ended', async () => {
    const results = dirname(await copySource());
    renameSync(`${results}.${process.pid}`, `${results}.${2 ** 30}`);
    write('src/a.ts', 'other');
    await copySource();
    expect(existsSync(results)).toBe(false);
  });
});

it('the bundle does not contain the path of a node_modules folder outside the project', async () => {
  write('elsewhere/node_modules/library/index.js', 'console.log(1);');
  write('src/a.ts', "import '../elsewhere/node_modules/library/index.js';");
  const { output } = await build({
    cwd: join(root, 'src'),
    input: './a.ts',
    plugins: [portableComments()],
    write: false,
  });
  expect(output[0].code).toContain(' node_modules/library/index.js');
  expect(output[0].code).not.toContain('elsewhere');
});
