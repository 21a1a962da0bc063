/**
 * Runs the real lsof, fuser, ss or netstat, and corrects the pids in its output. The ports of an emulated
 * redis-server really belong to the `redis-test-cluster run` process. A script that kills a port's owner
 * would therefore end the whole run. So the output shows the redis-server process that the suite has spawned
 * instead.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { callLauncher } from '../member/calls.js';

const SHORT_OPTIONS = /^-[a-z46]+$/;
const SIGNAL = /^-(?:SIG)?([A-Z]{2,}\d?|(?![46]$)\d+)$/;
/** A port or a range in an argument, as in `-ti:7000-7005,6380` and `6380/tcp`. */
const PORTS = /(?<=^|[:,])(\d+)(?:-(\d+))?(?=$|[,/])/g;
/** Matches the first port in a line of lsof, ss or netstat output, which is the local port. */
const LOCAL_PORT = /:(\d+)(?=\s|->|$)/;

/** Runs the real tool at `path`, replaces the launcher's pid in its output, and returns its exit code. */
export async function runPortTool(folder: string, path: string, argv: readonly string[]): Promise<number> {
  const isFuser = path.endsWith('fuser');
  const { launcher, holders } = await callLauncher(folder, 'holders', {}).result;
  const ranges = argv.flatMap((word) => [...word.replace(/\bredis\b/, '6379').matchAll(PORTS)]);
  const asked = (): number[] => [
    ...new Set(
      Object.entries(holders).flatMap(([port, pid]) =>
        ranges.some(([, from, to = from]) => Number(from) <= +port && +port <= Number(to)) ? pid : [],
      ),
    ),
  ];
  const has = (letter: string, long: string): boolean =>
    argv.some((word) => word === long || (SHORT_OPTIONS.test(word) && word.includes(letter)));
  const kills = isFuser && has('k', '--kill') && asked().length > 0;
  const child = spawn(path, kills ? onlyListing(argv) : argv, { stdio: ['inherit', 'pipe', 'inherit'] });
  const closed = once(child, 'close');
  process.on('SIGTERM', () => child.kill());
  process.stdout.on('error', () => child.kill());
  const ofLauncher = new RegExp(`(?<=^p?|\\s|pid=)${launcher}(?=$|[\\s,/])`, isFuser ? 'g' : '');
  for await (let line of linesOf(child.stdout.setEncoding('latin1'))) {
    if (line.search(ofLauncher) >= 0) {
      // The owners of the ports are fetched again, because a server may have started in the meantime.
      Object.assign(holders, (await callLauncher(folder, 'holders', {}).result).holders);
      const port = LOCAL_PORT.exec(line)?.[1];
      const pids = port === undefined ? asked() : [holders[port] ?? launcher];
      if (pids.length > 0)
        line = isFuser
          ? line.replace(ofLauncher, () => pids.splice(0).join(' '))
          : pids.map((pid) => line.replace(ofLauncher, String(pid))).join('');
    }
    if (!(kills && has('s', '--silent'))) process.stdout.write(line, 'latin1');
    if (kills) for (const pid of new Set(line.match(/\d+/g))) kill(Number(pid), argv);
  }
  return (await closed)[0] ?? 1;
}

/** The arguments of fuser without --kill and --silent. */
function onlyListing(argv: readonly string[]): string[] {
  return argv
    .map((word) => (SHORT_OPTIONS.test(word) ? word.replace(/[ks]/g, '') : word))
    .filter((word) => !['-', '--kill', '--silent'].includes(word));
}

function kill(pid: number, argv: readonly string[]): void {
  const name = argv.flatMap((word) => SIGNAL.exec(word)?.[1] ?? []).at(-1) ?? 'KILL';
  try {
    process.kill(pid, constants.signals[`SIG${name}` as NodeJS.Signals] ?? Number(name));
  } catch (error) {
    if (Object(error).code !== 'ESRCH') throw error;
  }
}

/** Splits a stream into lines, each with its line ending. */
async function* linesOf(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = '';
  for await (const chunk of chunks) {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() as string;
    for (const line of lines) yield `${line}\n`;
  }
  yield rest;
}
