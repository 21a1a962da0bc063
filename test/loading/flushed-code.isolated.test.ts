import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it, onTestFinished } from 'vitest';
import { CodeCache } from '../../src/loading/code-cache.js';

it('the code cache does not overwrite an entry after V8 has flushed unused bytecode', () => {
  // Our test processes start with --no-flush-bytecode.
  setFlagsFromString('--flush-bytecode');
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const sources = mkdtempSync(join(tmpdir(), 'code-cache-'));
  onTestFinished(() => rmSync(sources, { recursive: true }));
  writeFileSync(join(sources, 'a.cjs'), 'exports.value = [1];');
  const entry = () => readFileSync(join(sources, 'a.cjs.bin'));
  const cache = new CodeCache(sources, sources);
  cache.load('a.cjs');
  cache.noteUse('server');
  cache.saveMissing();
  const early = entry();

  setFlagsFromString('--stress-flush-code');
  collect();
  collect();
  setFlagsFromString('--no-stress-flush-code');
  cache.save();
  expect(entry()).toEqual(early);

  const later = new CodeCache(sources, sources);
  later.load('a.cjs');
  expect(later.misses).toEqual([]);
  later.noteUse('server');
  expect(later.misses).toEqual(['a.cjs']);
});
