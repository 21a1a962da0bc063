/** How a Compose service joins nodes to a cluster, which the launcher does in its place. */

import { posix } from 'node:path';
import { fromByteString } from '../../../server/resp/byte-string.js';
import { predictSteps } from '../../../shell/predict.js';
import { type Step, UNKNOWN } from '../../../shell/step.js';
import type { Image } from '../images/image.js';
import { DATA_FOLDER } from '../images/server-command.js';
import type { Service } from './service.js';

/** The address of a node in a command. The host is empty if it is known only when the script runs. */
export type NodeAddress = readonly [host: string, port: number];

export interface Creation {
  /** For each master. */
  readonly replicas: number;
  /** Those of the nodes, as far as they are written out. */
  readonly addresses: readonly NodeAddress[];
  readonly isAllItDoes: boolean;
  /** Set if redis-cli does it. */
  readonly by: Service | null;
  /** With which it logs in. Null if that is not written out. */
  readonly password: string | null;
  /** Whether it answers the question that redis-cli asks. */
  readonly isConfirmed: boolean;
}

/** A name stands for the address that such a command finds. */
const LOOKUP = /^(dig|getent|host|nslookup)$/;

const STARTS_SERVER = /(redis|valkey)-server|\/bitnami\/\S*run\.sh/;

/** The steps of its command and of the mounted scripts that this runs, and the text of both. */
function commandOf(service: Service): { readonly steps: Step[]; readonly text: string } {
  const argv = [service.words('entrypoint') ?? [], service.words('command') ?? []].flat();
  const folder = posix.resolve('/', service.text('working_dir') ?? DATA_FOLDER);
  const texts = [...argv];
  const steps = predictSteps(argv, {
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

/** In a script file, a creation with unknown arguments is not understood. */
function isCreation({ words, file }: Step): boolean {
  return (
    valueOfFlag(words, /^--cluster$/) === 'create' && (file === undefined || !words.join().includes(UNKNOWN))
  );
}

function valueOfFlag(words: readonly string[], flag: RegExp): string | undefined {
  return words.find((_, index) => flag.test(words[index - 1] ?? ''));
}

function addressesIn(text: string): NodeAddress[] {
  return [...text.toLowerCase().matchAll(/([\w.-]*):(\d+)/g)].map(([, host = '', port]) => [
    host,
    Number(port),
  ]);
}

/** Returns the new node of each `--cluster add-node` of a service, or null where its address is not written out. */
export function addedNodesIn(service: Service): (NodeAddress | null)[] {
  return commandOf(service)
    .steps.filter(({ words }) => valueOfFlag(words, /^--cluster$/) === 'add-node')
    .map(({ words }) => {
      const [added, existing] = addressesIn(words.slice(words.indexOf('add-node')).join(' '));
      return added?.[0] && existing ? added : null;
    });
}

/** @returns null if it creates none. @throws UnsupportedContainer */
export function creationIn(service: Service, image: Image | null): Creation | null {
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
    password.includes(UNKNOWN) ||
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
