/** Reads from /proc which sockets a process has, and where they lead. */
import { readdirSync, readlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { endianness } from 'node:os';

export interface OutgoingConnection {
  readonly inode: string;
  /** An IPv6 address is written out in full. */
  readonly ip: string;
  readonly port: number;
}

/** Matches a row of /proc/net/tcp: the local port, the remote address and port, the state, and the inode. */
const ROW = /^ *\d+: \w+:(\w+) (\w+):(\w+) (\w+)(?: +\S+){5} +(\d+)/gm;
const LISTENING = '0A';

/** The inodes of a process's sockets of any kind. It is empty if the process has ended, or belongs to another user. */
export function socketsOf(pid: number): string[] {
  try {
    return readdirSync(`/proc/${pid}/fd`).flatMap(
      (fd) => /^socket:\[(\d+)\]$/.exec(procLinkOf(pid, `fd/${fd}`))?.[1] ?? [],
    );
  } catch {
    return [];
  }
}

/** '' if there is no such link. */
export function procLinkOf(pid: number, name: string): string {
  try {
    return readlinkSync(`/proc/${pid}/${name}`);
  } catch {
    return '';
  }
}

/**
 * The TCP connections of the whole machine, including attempts, without those that a server has accepted. The kernel
 * needs milliseconds for each table, so they are read beside the nodes' thread.
 */
export async function outgoingConnections(): Promise<OutgoingConnection[]> {
  const tables = ['tcp', 'tcp6'].map((name) => readFile(`/proc/net/${name}`, 'latin1').catch(() => ''));
  return outgoingConnectionsIn((await Promise.all(tables)).join(''));
}

export function outgoingConnectionsIn(table: string): OutgoingConnection[] {
  const rows = [...table.matchAll(ROW)];
  const served = new Set(rows.flatMap(([, local, , , state]) => (state === LISTENING ? local : [])));
  return rows.flatMap(([, local, address = '', port, , inode = '']) =>
    served.has(local) ? [] : { inode, ip: ipIn(address), port: Number(`0x${port}`) },
  );
}

/** The kernel prints an address as 32-bit words in the machine's byte order. */
function ipIn(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  return bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:');
}
