/** Creates the clients of docs/clients.md by running the code that the page prints. */
import { EventEmitter } from 'node:events';
import { readFileSync } from 'node:fs';
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster, createSentinel, type RedisClientType } from 'redis';
import { transformSync } from 'rolldown/utils';

export const CLIENTS_PAGE = 'docs/clients.md';

export type Topology = 'Cluster' | 'Server' | 'Sentinel';

export interface ClientSetup {
  readonly library: 'ioredis' | 'node-redis';
  /** `recommended` is the code under "Options that recover". For ioredis that is the set for workers, beside that for `requests`. */
  readonly options: 'defaults' | 'recommended' | 'requests';
}

export interface Counter {
  incr(key: string): Promise<number>;
  close(): unknown;
}

/** What the page's `replaceWhenStuck()` returns. */
interface ReplacedClient {
  run<T>(send: (client: RedisClientType) => Promise<T>): Promise<T>;
  close(): unknown;
}

const IMPORTS = { Cluster, Redis, createClient, createCluster, createSentinel };
const ignore = (): void => {};

/** @param deployment the handle that the page calls `cluster`, `server` or `group` */
export function createAsPrinted(
  deployment: object,
  topology: Topology,
  setup: ClientSetup,
): Redis | Cluster | RedisClientType | ReplacedClient {
  const scope = {
    ...IMPORTS,
    cluster: deployment,
    server: deployment,
    group: deployment,
    console: { error: ignore },
  };
  const { code } = transformSync('clients.ts', printedCode(topology, setup));
  return new Function(...Object.keys(scope), `${code}\nreturn redis;`)(...Object.values(scope));
}

/** Subscribes an ioredis client to `news` with the page's recipe. @returns the recipe's timer. */
export function subscribeAsPrinted(subscriber: Redis | Cluster): Promise<NodeJS.Timeout> {
  const code = printedBlock('ioredis, subscriber');
  return new Function('redis', `return (async () => { ${code} return timer; })();`)(subscriber);
}

export async function connectAsPrinted(
  deployment: object,
  topology: Topology,
  setup: ClientSetup,
): Promise<Counter> {
  const redis = createAsPrinted(deployment, topology, setup);
  if (redis instanceof Redis || redis instanceof Cluster) {
    redis.on('error', ignore);
    return { incr: (key) => redis.incr(key), close: () => redis.disconnect() };
  }
  if (!(redis instanceof EventEmitter))
    return { incr: (key) => redis.run((client) => client.incr(key)), close: redis.close };
  await redis.on('error', ignore).connect();
  return { incr: (key) => redis.incr(key), close: () => redis.isOpen && redis.destroy() };
}

/** TypeScript that declares `redis`. */
function printedCode(topology: Topology, { library, options }: ClientSetup): string {
  const page = readFileSync(CLIENTS_PAGE, 'utf8');
  if (options === 'defaults') {
    const [, ioredis, nodeRedis] = find(page, `^\\| ${topology} \\| \`(new .*)\` \\| \`(create.*)\` \\|$`);
    return `const redis = ${library === 'ioredis' ? ioredis : nodeRedis};`;
  }
  const [, recipe] = find(page, '^```ts\\n(type Client [^]*?)^```');
  const set = options === 'requests' ? setForRequests(topology) : printedBlock(`${library}, ${topology}`);
  const extra = library === 'ioredis' && topology === 'Cluster' ? printedBlock('ioredis, ASKING') : '';
  return `${recipe?.replace('export ', '')}\n${set}\n${extra}`;
}

function setForRequests(topology: Topology): string {
  if (topology !== 'Sentinel') return printedBlock(`ioredis, requests to a ${topology}`);
  const firstThree = setForRequests('Server').split('\n').slice(2, 5).join('\n');
  return printedBlock('ioredis, Sentinel').replace(/^\}\);/m, `${firstThree}\n});`);
}

/** The block of code whose first line is a comment that starts with the title. */
export function printedBlock(title: string): string {
  return find(readFileSync(CLIENTS_PAGE, 'utf8'), `^\`\`\`[jt]s\\n(// ${title}\\b[^]*?)^\`\`\``)[1] as string;
}

function find(page: string, pattern: string): RegExpExecArray {
  const match = new RegExp(pattern, 'im').exec(page);
  if (match === null) throw new Error(`${CLIENTS_PAGE} has no code that matches /${pattern}/.`);
  return match;
}
