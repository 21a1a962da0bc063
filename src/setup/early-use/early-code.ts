/** Judges by its text whether code that runs before the entry uses a real Redis. */
import type { AddressBook } from '../../kit/addresses/address-book.js';
import { addressesInEnvironment } from '../../kit/addresses/environment.js';
import { addressesOfUrls, REDIS_PORT } from '../../kit/addresses/urls.js';
import { type Address, canonicalHost } from '../../kit/routing/hosts.js';
import { packagesWithRole } from '../../runtime/libraries.js';
import { reachableSourcesOf, readCodeWithoutComments } from './project-files.js';

/** Many setup files only set variables or mocks. */
const CLIENT_IMPORT = new RegExp(
  `(\\bfrom|\\b(require|import)\\s*\\(?)\\s*["'\`](${packagesWithRole('client').join('|')}|bull(mq)?)["'\`]`,
);
/** Not in a shell's comment, or among the scripts of a package.json. */
const CLI_CALL = /\b(redis|valkey)-(cli|benchmark)\b(?<!^\s*(#|"[^"\n]+":).*)/m;
const CLIENT_CREATION =
  /\bnew [\w.]*(Redis|Valkey|Cluster|Queue|Bull)\b|\bnew \(require|\bcreate(Client|Cluster|Sentinel)\(/i;
const ENTRY_USE = /\bsetUpTests\s*\(|-cluster\/setup\b/;
const STATIC_IMPORT = /^import\b[^"'(]*["'].*/gm;
const TOP_LEVEL_REQUIRE = /^(?=\S).*\brequire\(.*/gm;
const HOST = /(?:\bhost["']?\s*:\s*["'`]| -h )([\w.-]+)/g;
const PORT = /(?:\bport["']?\s*[:=]\s*|[ "']-p["', ]+|(?:Redis|createClient)\()["']?(\d+)\b/gi;
const WITHOUT_ADDRESS = /(new \w*Redis|createClient)\(\)|-cli +\w/;

/** @returns what the file does with a real Redis, as the predicate of a sentence. */
export function describeRedisUse(file: string, book: AddressBook): string | undefined {
  const codes = [...reachableSourcesOf(file)];
  return useIn(codes, codes, book);
}

/** The same for what runs before the entry in the file that loads it. That file may import a client for its hooks. */
export function describeRedisUseBeforeEntry(file: string, book: AddressBook): string | undefined {
  const code = readCodeWithoutComments(file);
  const use = ENTRY_USE.exec(code);
  if (use === null) return undefined;
  const [before, after] = [code.slice(0, use.index), code.slice(use.index)];
  // Imports are hoisted above a call, and Jest calls an exported function after the whole file has run.
  const hoisted = use[0].endsWith('(')
    ? [after.match(STATIC_IMPORT), before.includes('module.exports') ? after.match(TOP_LEVEL_REQUIRE) : null]
    : [];
  const codes = [...reachableSourcesOf(file, [before, ...hoisted.flat()].join('\n'))];
  return useIn(codes, CLIENT_CREATION.test(before) ? codes : codes.slice(1), book);
}

/** @param importers those in which the import of a client counts. */
function useIn(
  codes: readonly string[],
  importers: readonly string[],
  book: AddressBook,
): string | undefined {
  const hasClient = importers.some((code) => CLIENT_IMPORT.test(code));
  if (!(hasClient || codes.some((code) => CLI_CALL.test(code))) || isPassedThrough(codes, book))
    return undefined;
  return hasClient ? 'imports a Redis client' : 'calls redis-cli';
}

/** Whether passThrough lists each address that the code shows. Code that shows none may use the default, or any in the environment. */
export function isPassedThrough(codes: readonly string[], book: AddressBook): boolean {
  const code = codes.join('\n');
  const all = (pattern: RegExp): string[] => [...code.matchAll(pattern)].map(([, text = '']) => text);
  const [hosts, ports] = [all(HOST).map(canonicalHost), all(PORT).map(Number)];
  const words = new Set(code.match(/\w+/g));
  const usual = { host: 'localhost', port: REDIS_PORT };
  const shown: Address[] = [
    ...all(/\b((?:redis|valkey)s?:\/\/[^\s"'`]+)/g).flatMap(addressesOfUrls),
    ...addressesInEnvironment(process.env).filter(({ variable }) => words.has(variable)),
    ...hosts.map((host, index) => ({ host, port: ports[index] ?? usual.port })),
    ...ports.slice(hosts.length).map((port) => ({ ...usual, port })),
    ...(WITHOUT_ADDRESS.test(code) ? [usual] : []),
  ];
  return (shown.length > 0 ? shown : [usual, ...book.named]).every((one) => book.isMeantAsReal(one));
}
