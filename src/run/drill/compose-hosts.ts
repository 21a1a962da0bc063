/** Explains a start that has failed on a host name that exists only inside the network of a Compose project. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { escapeControlCharacters } from '../../base/arguments.js';
import { ownValue } from '../../base/own-values.js';
import { REDIS_PORT } from '../../interception/addresses/urls.js';
import { UnsupportedContainer } from '../../shell/unsupported.js';
import { overrideFilesOf } from '../stand-ins/compose/compose.js';
import { DeclaredProject } from '../stand-ins/compose/compose-file.js';
import { readTextFile } from '../stand-ins/compose/documents.js';
import { Service } from '../stand-ins/compose/service.js';
import { readEnvFile } from '../stand-ins/compose/variables.js';
import { imageOf } from '../stand-ins/images/image.js';

/** The files that Compose reads without -f, in its order. */
const USUAL_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
/** Matches a failed DNS lookup in the words of Node.js, the C libraries, Go, Java and libpq. */
const FAILED_LOOKUP =
  /ENOTFOUND|EAI_AGAIN|getaddrinfo|not known|name resolution|No address associated|not resolve|no such host|\blookup \S+ on |UnknownHost|translate host name|nxdomain/i;
/** Matches the name of a variable whose whole value is a host, unlike CACHE_DRIVER=redis. */
const HOST_VARIABLE = /HOST|SERVER|ADDR|ENDPOINT|UR[LI]/i;

/**
 * One sentence for each service whose name the application could not resolve. It quotes no value of a variable, which
 * may have a password.
 * @param given the files of --compose.
 */
export function composeHostAdvice(output: string, given: readonly string[] | undefined): string[] {
  const lines = output.split('\n').filter((line) => FAILED_LOOKUP.test(line));
  const usual = USUAL_FILES.find((name) => existsSync(name));
  const files = given ?? (usual === undefined ? [] : [usual, ...overrideFilesOf(usual)]);
  if (lines.length === 0 || files.length === 0) return [];
  const lookUp = (name: string): string | undefined => ownValue(process.env, name);
  const paths = files.map((file) => resolve(file));
  const services = readable(() => new DeclaredProject(paths, lookUp).services).flatMap((declared) =>
    readable(() => [new Service(declared)]),
  );
  const variables = [
    ...services.flatMap((service) => readable(() => service.variables)),
    ...readable(() => {
      const found = new Map<string, string>();
      if (existsSync('.env')) readEnvFile(readTextFile('.env'), lookUp, found, false);
      return [...found];
    }),
    ...Object.entries(process.env),
  ];
  return services.flatMap((service) =>
    readable(() => {
      const host = service.hosts.find((one) => lines.some((line) => namesHost(line, one)));
      if (host === undefined) return [];
      const names = variables.flatMap(([name, value = '']) => (hasHost(name, value, host) ? name : []));
      const remedy = remedyFor(service, [...new Set(names)], given !== undefined);
      return [escapeControlCharacters(`The host name ${host} is known only inside Compose. ${remedy}`)];
    }),
  );
}

/** @param isEmulated whether the nodes have the addresses of the Compose file. */
function remedyFor(service: Service, variables: readonly string[], isEmulated: boolean): string {
  const set = (address: string): string =>
    variables.length === 0
      ? `Set the application's address of that service to ${address}`
      : `Set ${variables.join(' and ')} for this command, with ${address} in place of that host`;
  const published = service.ports[0]?.host;
  if (imageOf(service.text('image') ?? '') !== null)
    return `${set(`localhost:${(isEmulated && published) || REDIS_PORT}`)}, or let the application read REDIS_URL.`;
  const start = `docker compose up -d ${service.name}`;
  return published === undefined
    ? `Publish the port of that service, and start it with ${start}. ${set('localhost and that port')}.`
    : `${set(`localhost:${published}`)}. Start that service with ${start}.`;
}

/** A library's name, as in `redis.exceptions` or `redis: dial failed`, and the scheme of a URL do not count. */
function namesHost(line: string, host: string): boolean {
  const word = escaped(host);
  return new RegExp(
    `(?:lookup|for|UnknownHostException:) ${word}[: ]|(?:[\\s"'(@]|//)${word}(?:$|:\\d|[\\s"'),]|\\.\\s)`,
    'i',
  ).test(line);
}

function hasHost(name: string, value: string, host: string): boolean {
  if (value.toLowerCase() === host) return HOST_VARIABLE.test(name);
  const word = escaped(host);
  return new RegExp(`(?://|@|(?:host|server)=)${word}(?:$|:\\d|[/,;?\\s])|(?:^|,)${word}:\\d`, 'i').test(
    value,
  );
}

function escaped(text: string): string {
  return text.replace(/\W/g, '\\$&');
}

/** Leaves out what Compose would reject, because the advice must not hide the failure that it explains. */
function readable<Item>(read: () => readonly Item[]): readonly Item[] {
  try {
    return read();
  } catch (error) {
    if (error instanceof UnsupportedContainer) return [];
    throw error;
  }
}
