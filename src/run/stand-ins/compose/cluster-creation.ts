/** How a Compose service joins nodes to a cluster, which the launcher does in its place. */
import { posix } from 'node:path';
import { fromByteString } from '../../../server/resp/byte-string.js';
import type { Image } from '../images/image.js';
import { DATA_FOLDER } from '../images/server-command.js';
import type { Service } from './service.js';

export interface Creation {
  /** For each master. */
  readonly replicas: number;
  /** Those of the nodes, as far as they are written out. */
  readonly addresses: readonly (readonly [host: string, port: number])[];
  readonly isAllItDoes: boolean;
  /** Set if redis-cli does it. */
  readonly by: Service | null;
  /** With which it logs in. Null if that is not written out. */
  readonly password: string | null;
  /** Whether it answers the question that redis-cli asks. */
  readonly isConfirmed: boolean;
}

/** A name stands for the address that such a command finds. */
const LOOKUP = /\$\(\s*(?:dig|getent\s+\w+|host|nslookup)(?:\s+\+\w+)*\s+["']?([\w.-]+)[^)]*\)/g;

const STARTS_SERVER = /(redis|valkey)-server|\/bitnami\/\S*run\.sh/;

/** The lines that matter here, from the mounted scripts that a command names. A creation with variables is not understood. */
function linesOfScripts(command: string, service: Service): string[] {
  const lines = (command.match(/[\w./-]+\.(ba)?sh\b/g) ?? [])
    .map((path) =>
      service.newFiles().read(posix.resolve('/', service.text('working_dir') ?? DATA_FOLDER, path)),
    )
    .flatMap((text) =>
      fromByteString(text ?? '')
        .replaceAll('\\\n', ' ')
        .split('\n'),
    )
    .filter((line) => !/^\s*#/.test(line));
  const creation = lines.find((line) => /--cluster\s+create\b[^$]*$/.test(line) && !/\$[\w{]/.test(line));
  if (creation === undefined) return [];
  return [
    ...lines.flatMap((line) => (STARTS_SERVER.exec(line) ?? /CLI_AUTH/.exec(line))?.[0] ?? []),
    creation,
  ];
}

/** @returns null if it creates none. @throws Lacking */
export function creationIn(service: Service, image: Image | null): Creation | null {
  const own = [service.words('entrypoint'), service.words('command')].flat().join(' ');
  const script = [own, ...linesOfScripts(own, service)].join(' ');
  const variables = new Map(service.variables);
  const bitnami = (name: string): string | undefined =>
    variables.get(`REDIS_${name}`) ?? variables.get(`VALKEY_${name}`);
  const [, command] = /--cluster\s+create\b(.*)/s.exec(script) ?? [];
  const replicas =
    image?.kind === 'grokzen'
      ? variables.get('SLAVES_PER_MASTER') || '1'
      : command === undefined
        ? (bitnami('CLUSTER_REPLICAS') ?? (bitnami('CLUSTER_CREATOR') && '1'))
        : (/--cluster-replicas['"\s]+(\d+)/.exec(script)?.[1] ?? '0');
  if (replicas === undefined) return null;
  const words = (
    command?.replace(LOOKUP, '$1').replace(/\$\w+/g, '') ??
    bitnami('NODES')?.replace(/(?<=[^\s,])(?<!:\d+)(?=[\s,]|$)/g, ':6379') ??
    ''
  ).toLowerCase();
  const [, , given] = /\s(?:-a|--pass)\s+(["']?)(\S+?)\1(?=\s|$)/.exec(script) ?? [];
  const password = given ?? variables.get('REDISCLI_AUTH') ?? variables.get('VALKEYCLI_AUTH') ?? '';
  const isUnknown = /[$"'\\;)]/.test(given ?? '') || /CLI_AUTH|\s(-u|--user)\s/.test(script);
  return {
    by: command === undefined ? null : service,
    isConfirmed: /yes/i.test([script, ...variables.keys()].join(' ')) || service.has('stdin_open'),
    password: isUnknown ? null : password,
    replicas: Number(replicas),
    addresses: [...words.matchAll(/([\w.-]*)["']?:(\d+)/g)].map(([, host = '', port]) => [
      host,
      Number(port),
    ]),
    isAllItDoes: command !== undefined && !STARTS_SERVER.test(script),
  };
}
