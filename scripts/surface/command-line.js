/** The flags and exit codes of a built package's command line, found by running it. */
import { spawnSync } from 'node:child_process';

const CALLS = [
  [],
  ['--help'],
  ['-h'],
  ['help'],
  ['--version'],
  ['nonsense', '--at', 'nowhere'],
  ['now', '--at', 'nowhere'],
  ['stop', '--at', 'nowhere'],
  ['start', '--help'],
  ['start', '1', '2', '3'],
  ['start', 'three'],
  ['start', '--nonsense'],
  ['start', '--config', 'maxmemory'],
  ['start', '1', '0', '--exec', 'exit 7'],
  ['run'],
  ['run', '--help'],
  ['run', '--nonsense', '--', 'node'],
  ['run', '--', 'node', '-e', 'process.exit(7)'],
  ['server', '--version'],
  ['server', '--port', 'nonsense'],
];

/** @param {string} cli */
export function commandLineLines(cli) {
  return CALLS.flatMap((args) => {
    const { status, stdout } = spawnSync(process.execPath, [cli, ...args], {
      encoding: 'utf8',
      timeout: 60_000,
    });
    const flags = args.includes('--help') ? [...stdout.matchAll(/(--[a-z][a-z-]*)(?! value)\b/g)] : [];
    return [`exit [${args.join(' ')}]: ${status}`, ...flags.map(([, flag]) => `flag ${flag}`)];
  });
}
