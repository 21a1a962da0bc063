/** The options of REPLCONF that a replica sends to its master before PSYNC, and its acknowledgements (replconfCommand in replication.c). */

import type { RedisVersion } from '../releases/releases.js';
import { since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { asCString } from '../resp/byte-string.js';
import * as errors from '../resp/errors/index.js';
import { parseSafeInteger } from '../resp/integer.js';
import { type ErrorReply, NO_REPLY, OK, type Reply } from '../resp/reply.js';
import { splitArguments } from '../resp/split-arguments.js';
import type { ConnectedReplica } from './replica.js';

const MAX_HOST_LENGTH = 255;

export interface ReplconfActions {
  /** REPLCONF ACK from an attached replica: its offset, and its fsynced offset if it sent one. */
  onAck(offset: number, aofOffset: number | null): void;
  /** REPLCONF GETACK: our master wants to know our offset. */
  onGetAck(): void;
}

const knowsVersions = since({ valkey: '8.0.0' });
const knowsNodeIds = since({ valkey: '9.0.0' });

/** Handles REPLCONF. `argv` is the whole command, and `release` is this node's. */
export function applyReplconf(
  replica: ConnectedReplica,
  argv: readonly ByteString[],
  actions: ReplconfActions,
  release: RedisVersion,
): Reply {
  if (argv.length % 2 === 0) return errors.SYNTAX_ERROR;
  for (let index = 1; index < argv.length; index += 2) {
    const option = asCString(argv[index]!).toLowerCase();
    if (option === 'ack') {
      acknowledge(replica, argv.slice(index), actions);
      return NO_REPLY;
    }
    if (option === 'getack') {
      actions.onGetAck();
      return NO_REPLY;
    }
    const error = setOption(replica, option, argv[index]!, argv[index + 1]!, release);
    if (error !== null) return error;
  }
  return OK;
}

/** Handles `ACK offset [FACK offset]`. */
function acknowledge(
  replica: ConnectedReplica,
  words: readonly ByteString[],
  actions: ReplconfActions,
): void {
  if (replica.state === null) return;
  const offset = parseSafeInteger(words[1]!);
  if (offset === null) return;
  let aofOffset: number | null = null;
  if (words.length > 3 && asCString(words[2]!).toLowerCase() === 'fack') {
    aofOffset = parseSafeInteger(words[3]!);
    if (aofOffset === null) {
      replica.ackOffset = Math.max(replica.ackOffset, offset);
      return;
    }
  }
  actions.onAck(offset, aofOffset);
}

function setOption(
  replica: ConnectedReplica,
  option: string,
  asSent: ByteString,
  value: ByteString,
  release: RedisVersion,
): ErrorReply | null {
  switch (option) {
    case 'listening-port': {
      const port = parseSafeInteger(value);
      if (port === null) return errors.NOT_AN_INTEGER;
      replica.listeningPort = port;
      return null;
    }
    case 'ip-address':
      if (value.length > MAX_HOST_LENGTH) return errors.replicaAddressTooLong(value.length);
      replica.announcedIp = value;
      return null;
    case 'capa':
      // Unknown capabilities are ignored.
      if (asCString(value).toLowerCase() === 'eof') replica.understandsEof = true;
      if (asCString(value).toLowerCase() === 'psync2') replica.understandsPsync2 = true;
      return null;
    case 'rdb-only':
      return setSnapshotOnly(replica, value);
    case 'rdb-filter-only':
      return setFilter(replica, value);
    case 'version':
      if (!knowsVersions(release)) return errors.unrecognizedReplconfOption(asSent);
      return setVersion(replica, value);
    case 'set-cluster-node-id':
      if (!knowsNodeIds(release)) return errors.unrecognizedReplconfOption(asSent);
      replica.nodeId = value;
      return null;
    default:
      return errors.unrecognizedReplconfOption(asSent);
  }
}

function setVersion(replica: ConnectedReplica, value: ByteString): ErrorReply | null {
  const parts = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/.exec(value);
  if (parts === null) return errors.unrecognizedVersionFormat(value);
  const [major, minor, patch] = parts.slice(1).map(Number) as [number, number, number];
  replica.version = (major << 16) | (minor << 8) | patch;
  return null;
}

function setSnapshotOnly(replica: ConnectedReplica, value: ByteString): ErrorReply | null {
  const flag = parseSafeInteger(value);
  if (flag === null) return errors.NOT_AN_INTEGER;
  if (flag !== 0 && flag !== 1) return errors.outOfRangeBetween(0, 1);
  replica.snapshotOnly = flag === 1;
  return null;
}

function setFilter(replica: ConnectedReplica, value: ByteString): ErrorReply | null {
  const filters = splitArguments(value);
  if (filters === null) return errors.MISSING_RDB_FILTER;
  replica.excludeData = true;
  replica.excludeFunctions = true;
  for (const filter of filters) {
    if (asCString(filter).toLowerCase() !== 'functions') return errors.unsupportedRdbFilter(filter);
    replica.excludeFunctions = false;
  }
  return null;
}
