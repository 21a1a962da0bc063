import fs from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { binding } from '../../src/runtime/internals/binding.js';
import { withRealFiles } from '../../src/runtime/real-files.js';
import { unstubbedFs } from '../../src/runtime/unstubbed-fs.js';
import { readInterpreter } from '../../src/server/io/lua-interpreter.js';

it.each(['openSync', 'readSync', 'closeSync'] as const)(
  'the package reads its own files despite a stub of %s',
  (name) => {
    const stub = vi.spyOn(fs, name).mockReturnValue(0);
    onTestFinished(() => stub.mockRestore());
    expect(readInterpreter().length).toBeGreaterThan(0);
    expect(fs[name]).toBe(stub);
    expect(stub).not.toHaveBeenCalled();
  },
);

it('the package finds a program despite a stub of existsSync', () => {
  const stub = vi.spyOn(fs, 'existsSync').mockReturnValue(false);
  onTestFinished(() => stub.mockRestore());
  expect(withRealFiles(() => fs.existsSync(process.execPath))).toBe(true);
});

it('the package bypasses the file system of mock-fs, and restores it even after an error', () => {
  const mock = {};
  const files = Object.assign(binding('fs') as object, { _mockedBinding: mock });
  onTestFinished(() => void Reflect.deleteProperty(files, '_mockedBinding'));
  expect(withRealFiles(() => files._mockedBinding)).toBeUndefined();
  expect(() => withRealFiles(() => fs.readFileSync(''))).toThrow('ENOENT');
  expect(files._mockedBinding).toBe(mock);
});

it('the package detects mock-fs by a file that seems missing, and bypasses it to load its own code', () => {
  const files = Object.assign(binding('fs') as object, { _mockedBinding: {} });
  onTestFinished(() => void Reflect.deleteProperty(files, '_mockedBinding'));
  const mocked = { ...fs, existsSync: () => files._mockedBinding === undefined };
  expect(unstubbedFs(mocked)(() => files._mockedBinding)).toBeUndefined();
  expect(files._mockedBinding).toEqual({});
});
