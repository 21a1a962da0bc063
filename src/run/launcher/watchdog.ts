/**
 * A program that outlives a launcher which is killed, ends its command and removes its files. Its arguments are the command's pid and
 * the paths. The launcher holds its standard input open, and kills it at a regular end.
 */
import { rmSync } from 'node:fs';
import { signalTree } from '../../cli/starters.js';

const [pid, ...paths] = process.argv.slice(2);

process.stdin.resume().once('close', () => {
  signalTree(Number(pid), 'SIGKILL');
  for (const path of paths) rmSync(path, { recursive: true, force: true, maxRetries: 5 });
});
