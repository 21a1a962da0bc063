/**
 * A program that cleans up if `redis-test-cluster run` is killed: it ends the user's command and removes the
 * temporary files. Its arguments are the command's pid and the paths to remove. It detects the kill by the
 * end of its standard input, which `run` holds open. At a normal exit, `run` kills the watchdog.
 */
import { rmSync } from 'node:fs';
import { signalProcess, signalTree } from '../../cli/process-tree.js';

const [pid, ...paths] = process.argv.slice(2);

process.stdin.resume().once('close', () => {
  signalTree(Number(pid), 'SIGKILL');
  // The command of a drill leads a process group, which also has the processes whose parent has exited.
  signalProcess(-Number(pid), 'SIGKILL');
  for (const path of paths) rmSync(path, { recursive: true, force: true, maxRetries: 5 });
});
