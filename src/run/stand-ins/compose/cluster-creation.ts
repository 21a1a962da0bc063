/**
 * Detects how a Compose service creates a cluster, so that the launcher can create the same cluster instead.
 */

import { posix } from 'node:path';
import { fromByteString } from '../../../server/resp/byte-string.js';
import { predictProgramCalls } from '../../../shell/predict.js';
import { type ProgramCall, UNKNOWN_TEXT } from '../../../shell/program-call.js';
import type { Image } from '../images/image.js';
import { DATA_FOLDER } from '../images/server-command.js';
import type { Service } from './service.js';

/** The address of a node in a command. The host is empty if it is known only when the script runs. */
export type HostPortPair = readonly [host: string, port: number];

export interface ClusterCreation {
  /** The number of replicas for each master. */
  readonly replicas: number;
  /** The addresses of the cluster's nodes, as far as the service's definition lists them. */
  readonly addresses: readonly HostPortPair[];
  readonly isAllItDoes: boolean;
  /**
   * The service that runs `redis-cli --cluster create`, or null if an image creates the cluster by itself.
   */
  readonly by: Service | null;
  /** The password that redis-cli sends to the nodes, or null if the service's definition does not show it. */
  readonly password: string | null;
  /** Whether the service answers the confirmation prompt of redis-cli, as with --cluster-yes. */
  readonly isConfirmed: boolean;
}

/**
 * Matches DNS lookup tools. The hostname in their arguments is used in place of the IP address that they
 * print.
 */
const LOOKUP = /^(dig|getent|host|nslookup)$/;

const STARTS_SERVER = /(redis|valkey)-server|\/bitnami\/\S*run\.sh/;

/**
 * Returns the program calls and the text of a service's command, including the mounted scripts that it runs.
 */
function commandOf(service: Service): { readonly steps: ProgramCall[]; readonly text: string } {
  const argv = [service.words('entrypoint') ?? [], service.words('command') ?? []].flat();
  const folder = posix.resolve('/', service.text('working_dir') ?? DATA_FOLDER);
  const texts = [...argv];
  const steps = predictProgramCalls(argv, {
    variables: Object.fromEntries(service.variables),
    folder,
    scriptsOf: ({ words }) =>
      words
        .filter((word) => /\.(ba)?sh$/.test(word))
        .map((file) => {
          const text = fromByteString(service.newFiles().read(posix.resolve(folder, file)) ?? '');
          texts.push(text);
          return { text, file, origin: 'indirect' };
        }),
    outputOf: ([first]) =>
      first && LOOKUP.test(first.name)
        ? first.words.slice(first.name === 'getent' ? 2 : 1).find((word) => !/^[-+]/.test(word))
        : undefined,
  });
  return { steps, text: texts.join(' ') };
}

/**
 * Whether a command is `--cluster create`. In a script file, it counts only if all its arguments are known.
 */
function isCreation({ words, file }: ProgramCall): boolean {
  return (
    valueOfFlag(words, /^--cluster$/) === 'create' &&
    (file === undefined || !words.join().includes(UNKNOWN_TEXT))
  );
}

function valueOfFlag(words: readonly string[], flag: RegExp): string | undefined {
  return words.find((_, index) => flag.test(words[index - 1] ?? ''));
}

function addressesIn(text: string): HostPortPair[] {
  return [...text.toLowerCase().matchAll(/([\w.-]*):(\d+)/g)].map(([, host = '', port]) => [
    host,
    Number(port),
  ]);
}

/** Returns the new node of each `--cluster add-node` of a service, or null where its address is not written out. */
export function addedNodesIn(service: Service): (HostPortPair | null)[] {
  return commandOf(service)
    .steps.filter(({ words }) => valueOfFlag(words, /^--cluster$/) === 'add-node')
    .map(({ words }) => {
      const [added, existing] = addressesIn(words.slice(words.indexOf('add-node')).join(' '));
      return added?.[0] && existing ? added : null;
    });
}

/**
 * Describes the cluster that a service creates, or returns null if it creates none.
 * @throws UnsupportedContainer
 */
export function clusterCreationIn(service: Service, image: Image | null): ClusterCreation | null {
  const { steps, text } = commandOf(service);
  const variables = new Map(service.variables);
  const bitnami = (name: string): string | undefined =>
    variables.get(`REDIS_${name}`) ?? variables.get(`VALKEY_${name}`);
  const command = steps.find(isCreation)?.words;
  const replicas =
    image?.kind === 'grokzen'
      ? variables.get('SLAVES_PER_MASTER') || '1'
      : command === undefined
        ? (bitnami('CLUSTER_REPLICAS') ?? (bitnami('CLUSTER_CREATOR') && '1'))
        : String(Number(valueOfFlag(command, /^--cluster-replicas$/)) || 0);
  if (replicas === undefined) return null;
  const words =
    command?.slice(command.indexOf('create')).join(' ') ??
    bitnami('NODES')?.replace(/(?<=[^\s,])(?<!:\d+)(?=[\s,]|$)/g, ':6379') ??
    '';
  const given = valueOfFlag(command ?? [], /^(-a|--pass)$/);
  const password = given ?? variables.get('REDISCLI_AUTH') ?? variables.get('VALKEYCLI_AUTH') ?? '';
  const isUnknown =
    password.includes(UNKNOWN_TEXT) ||
    text.includes('CLI_AUTH') ||
    valueOfFlag(command ?? [], /^(-u|--user)$/) !== undefined;
  return {
    by: command === undefined ? null : service,
    isConfirmed: /yes/i.test([text, ...variables.keys()].join(' ')) || service.has('stdin_open'),
    password: isUnknown ? null : password,
    replicas: Number(replicas),
    addresses: addressesIn(words),
    isAllItDoes: command !== undefined && !steps.some((step) => STARTS_SERVER.test(step.words.join(' '))),
  };
}
