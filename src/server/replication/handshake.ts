/** The commands that a replica sends before PSYNC, and the replies that it accepts (syncWithMaster in replication.c). */
import { DEFAULT_VERSION, releaseOf } from '../releases/releases.js';
import { since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { encodeRequest } from '../resp/request-encoder.js';
import type { ReplicationHost } from './replication-host.js';

/** The master chooses the RDB version from the replica's version. */
const reportsVersion = since({ valkey: '8.0.0' });
const reportsNodeId = since({ valkey: '9.0.0' });

/** The replies to PING that let the handshake continue. They include those of a master that wants AUTH first. */
const ACCEPTED_PING_ANSWERS = ['+', '-NOAUTH', '-NOPERM', '-ERR operation not permitted'];

export const PING = encodeRequest(['PING']);

export function acceptsPingAnswer(line: ByteString): boolean {
  return ACCEPTED_PING_ANSWERS.some((start) => line.startsWith(start));
}

export interface HandshakeStep {
  readonly name: 'auth' | 'listening-port' | 'ip-address' | 'capa' | 'version' | 'set-cluster-node-id';
  readonly request: ByteString;
}

/** The commands pipelined after the reply to PING. Each gets a one-line reply. */
export function handshakeSteps(host: ReplicationHost): HandshakeStep[] {
  const { config } = host;
  const steps: HandshakeStep[] = [];
  const { masterauth: password, masteruser: user } = config;
  if (password !== '') {
    const request = encodeRequest(user === '' ? ['AUTH', password] : ['AUTH', user, password]);
    steps.push({ name: 'auth', request });
  }
  const port = config['replica-announce-port'] || host.localListeningPort();
  steps.push({
    name: 'listening-port',
    request: encodeRequest(['REPLCONF', 'listening-port', String(port)]),
  });
  const announcedIp = config['replica-announce-ip'];
  if (announcedIp !== '') {
    steps.push({ name: 'ip-address', request: encodeRequest(['REPLCONF', 'ip-address', announcedIp]) });
  }
  steps.push({ name: 'capa', request: encodeRequest(['REPLCONF', 'capa', 'eof', 'capa', 'psync2']) });
  const release = host.version ?? DEFAULT_VERSION;
  if (reportsVersion(release)) {
    const { number } = releaseOf(release);
    steps.push({ name: 'version', request: encodeRequest(['REPLCONF', 'version', number]) });
  }
  const nodeId = host.clusterNodeId?.() ?? null;
  if (nodeId !== null && reportsNodeId(release)) {
    const request = encodeRequest(['REPLCONF', 'SET-CLUSTER-NODE-ID', nodeId]);
    steps.push({ name: 'set-cluster-node-id', request });
  }
  return steps;
}

export type PsyncAnswer =
  /** The id is empty and the offset -1 if the line is malformed. */
  | { readonly kind: 'full'; readonly replicationId: string; readonly offset: number }
  /** The id is null if the master sent none. */
  | { readonly kind: 'continue'; readonly replicationId: string | null }
  | { readonly kind: 'try-later' }
  | { readonly kind: 'not-supported'; readonly isError: boolean };

const ID_LENGTH = 40;

export function parsePsyncAnswer(line: ByteString): PsyncAnswer {
  if (line.startsWith('+FULLRESYNC')) {
    const [, replicationId = '', offset] = line.split(' ');
    if (replicationId.length !== ID_LENGTH || offset === undefined) {
      return { kind: 'full', replicationId: '', offset: -1 };
    }
    return { kind: 'full', replicationId, offset: Number.parseInt(offset, 10) || 0 };
  }
  if (line.startsWith('+CONTINUE')) {
    const id = line.slice('+CONTINUE '.length);
    return { kind: 'continue', replicationId: id.length === ID_LENGTH ? id : null };
  }
  if (line.startsWith('-NOMASTERLINK') || line.startsWith('-LOADING')) return { kind: 'try-later' };
  return { kind: 'not-supported', isError: line.startsWith('-ERR') };
}
