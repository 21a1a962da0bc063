/** Finds a server of this process that Node.js does not list, such as an unref()ed one. Only Linux can tell. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { withRealFiles } from '../real-files.js';

/** The addresses of other programs. Linux needs milliseconds to list its sockets, and a pool opens many connections. */
const ofOthers = new Set<number | string>();

/** @param at a local TCP port, or the path of a Unix socket, at which something listens. */
export function listensInThisProcess(at: number | string): boolean {
  if (process.platform !== 'linux' || ofOthers.has(at)) return false;
  const isOwn = withRealFiles(() => {
    const links = new Set(inodesListeningAt(at).map((inode) => `socket:[${inode}]`));
    if (links.size === 0) return false;
    const descriptors = orEmpty(() => readdirSync('/proc/self/fd').join(' ')).split(' ');
    return descriptors.some((fd) => links.has(orEmpty(() => readlinkSync(`/proc/self/fd/${fd}`))));
  });
  if (!isOwn) ofOthers.add(at);
  return isOwn;
}

/** proc_net(5) has the columns. */
function inodesListeningAt(at: number | string): (string | undefined)[] {
  const rowsOf = (name: string): string[][] =>
    orEmpty(() => readFileSync(`/proc/net/${name}`, 'utf8'))
      .split('\n')
      .map((line) => line.trim().split(/ +/));
  if (typeof at === 'string')
    return rowsOf('unix').flatMap((row) => (row.slice(7).join(' ') === at ? row[6] : []));
  const port = `:${at.toString(16).toUpperCase().padStart(4, '0')}`;
  return ['tcp', 'tcp6']
    .flatMap(rowsOf)
    .flatMap((row) => (row[3] === '0A' && row[1]?.endsWith(port) ? row[9] : []));
}

/** A descriptor can close meanwhile, and a machine can lack IPv6. */
function orEmpty(read: () => string): string {
  try {
    return read();
  } catch {
    return '';
  }
}
