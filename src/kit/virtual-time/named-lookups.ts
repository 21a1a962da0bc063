/** Answers dns.lookup() from the name tables. Clients call it themselves: ioredis for the seeds of a cluster, node-redis after connecting. */
import type { LookupAddress, LookupOptions } from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';
import { promisify } from 'node:util';
import { nextTurn } from '../../server/io/natives.js';
import { LOOKUP_TIMEOUT_MS } from '../../server/virtual-network/resolver.js';
import type { Answer, NameTable } from '../testkit/names/name-table.js';
import { type LookupRequest, resolverBinding } from './node-internals.js';
import type { Patches } from './patches.js';

/** The numbers of libuv. */
const ERRNO = { ENOTFOUND: -3008, EAI_AGAIN: -3001 } as const;

type Done = (error: NodeJS.ErrnoException | null, found?: LookupAddress | LookupAddress[]) => void;

let isBypassed = false;

export function patchLookups(patches: Patches, tables: () => readonly NameTable[]): void {
  const dns = process.getBuiltinModule('node:dns');
  const answerFor = (name: unknown, caller: unknown): Answer | undefined => {
    if (typeof name !== 'string' || isBypassed) return undefined;
    // ioredis calls it as a method of its cluster options, which is the only sign that an unknown name is that of a seed.
    const isOfRedis = typeof caller === 'object' && caller !== null && 'clusterRetryStrategy' in caller;
    for (const table of tables()) {
      const answer = table.lookUp(name, isOfRedis);
      if (answer !== undefined) return answer;
    }
    return undefined;
  };

  patches.wrap(dns, 'lookup', (real, self, args) => {
    const callback = args.at(-1);
    const answer = typeof callback === 'function' ? answerFor(args[0], self) : undefined;
    if (answer === undefined) return real.apply(self, args);
    const reply = callback as (error: Error | null, ...found: unknown[]) => void;
    deliver(answer, args, (error, found) => {
      if (found === undefined) reply(error);
      else if (Array.isArray(found)) reply(null, found);
      else reply(null, found.address, found.family);
    });
    return {};
  });

  // A dns.lookup() that was saved earlier, as ioredis does at its import, ends here.
  patches.wrap(resolverBinding() ?? {}, 'getaddrinfo', (real, self, args) => {
    const [request, name, family] = args;
    const answer = answerFor(name, undefined);
    if (answer === undefined) return real.apply(self, args);
    deliver(answer, [name, family], (error, found) =>
      (request as LookupRequest).oncomplete(
        error?.errno ?? 0,
        [found ?? []].flat().map(({ address }) => address),
      ),
    );
    return 0;
  });

  patches.wrap(dns.promises, 'lookup', (real, self, args) => {
    const answer = answerFor(args[0], self);
    return answer === undefined ? real.apply(self, args) : promisify(deliver)(answer, args);
  });
}

function deliver(answer: Answer, [name, given]: unknown[], done: Done): void {
  if (answer === 'hangs') {
    setTimeout(() => done(lookupError(String(name), 'EAI_AGAIN')), LOOKUP_TIMEOUT_MS);
    return;
  }
  const { all, family: wanted }: LookupOptions =
    typeof given === 'number' ? { family: given } : Object(given);
  nextTurn(() => {
    if ('error' in answer) return done(lookupError(String(name), answer.error));
    const found = { address: answer.address, family: isIP(answer.address) };
    if (wanted && !String(wanted).endsWith(String(found.family)))
      return done(lookupError(String(name), 'ENOTFOUND'));
    return done(null, all === true ? [found] : found);
  });
}

export function lookupError(hostname: string, code: keyof typeof ERRNO): Error {
  const syscall = 'getaddrinfo';
  return Object.assign(new Error(`${syscall} ${code} ${hostname}`), {
    errno: ERRNO[code],
    code,
    syscall,
    hostname,
  });
}

/** dns.lookup() without the tables. */
export const realLookup: LookupFunction = (name, options, callback) => {
  isBypassed = true;
  try {
    process.getBuiltinModule('node:dns').lookup(name, options, callback);
  } finally {
    isBypassed = false;
  }
};
