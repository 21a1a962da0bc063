/** Replaces the clocks of Node.js for the code that has a clock of its own. Other code gets the originals. */

import type { PatchTarget } from '../catalogue.js';
import { addDateHeader } from '../internals/http.js';
import { realMonotonicMs } from '../natives.js';
import {
  isSpy,
  type Patches,
  type ReplacementLookup,
  type Substitute,
  substitutingHandler,
} from '../patches.js';
import { type PatchHandler, reinstallWrapper } from '../registry.js';
import type { DateClock, PatchedClock } from './clock.js';
import { nativeDateOf, patchDate } from './date.js';
import { hasBrowserPerformance, patchOutsideSandbox, performanceOfNode } from './outside-sandbox.js';

/** The zero of process.hrtime() if it must be the same in every run: 31 years ago, which is before any machine was started. */
const FIXED_HRTIME_ORIGIN_MS = 1e12;

const NATIVE_NOW = 'function now() { [native code] }';

const mark: Substitute<PatchedClock> = (clock, args, real) => {
  const [name, options = null] = args;
  const isValid = args.length > 0 && typeof options === 'object';
  return isValid ? real(name, { startTime: clock.readMonotonicMs(), ...options }) : real(...args);
};
const measure: Substitute<PatchedClock> = (clock, args, real) =>
  real(...withEnd(args, clock.readMonotonicMs()));

/** @returns a function that replaces Date and Date.now again if other code has put the originals back. */
export function patchClocks(patches: Patches, clockOf: ReplacementLookup<PatchedClock>): () => void {
  const wrap = (target: PatchTarget, substitute: Substitute<PatchedClock>): void =>
    patches.interceptUnlessSpied(target, substitutingHandler(clockOf, substitute));
  const EngineDate = nativeDateOf(Date);
  const realDateMs = (): number => new EngineDate().getTime();
  for (const owner of new Set([EngineDate, Date]))
    patches.intercept(
      'Date.now',
      nowOf(owner, realDateMs, clockOf, (clock) => clock.readDateMs()),
      owner,
    );
  const renewClass = patchDate(patches, clockOf);
  patchOutsideSandbox(patches, clockOf);

  const ofNode = performanceOfNode();
  const { timeOrigin } = ofNode;
  patches.replace('performance.timeOrigin', { get: () => clockOf()?.originMs ?? timeOrigin }, ofNode);
  if (hasBrowserPerformance()) {
    const openedMs = performance.timeOrigin - timeOrigin;
    patches.replace('performance.timeOrigin', { get: () => (clockOf()?.originMs ?? timeOrigin) + openedMs });
    patches.intercept('performance.mark', substitutingHandler(clockOf, mark), ofNode);
    patches.intercept('performance.measure', substitutingHandler(clockOf, measure), ofNode);
  } else {
    const now = nowOf(performance, realMonotonicMs, clockOf, (clock) => clock.readMonotonicMs());
    // Tests stub the prototype, and end a stub of the object with `delete`.
    patches.intercept('performance.constructor.prototype.now', now);
    if (Object.hasOwn(performance, 'now')) patches.intercept('performance.now', now);
  }
  wrap('process.uptime', (clock) => clock.readMonotonicMs() / 1000);

  // process.hrtime() counts from another origin than performance.now().
  const originMs = Math.ceil(Number(process.hrtime.bigint?.() ?? 0) / 1e6 - realMonotonicMs());
  const hrtimeUs = (clock: PatchedClock): number =>
    (clock.isFixed ? FIXED_HRTIME_ORIGIN_MS : originMs) * 1000 + Math.round(clock.readMonotonicMs() * 1000);
  wrap('process.hrtime.bigint', (clock) => BigInt(hrtimeUs(clock)) * 1000n);
  wrap('process.hrtime', (clock, [since], real) => {
    // It throws Node.js's error for an invalid argument.
    if (since !== undefined) real(since);
    const [sinceSeconds, sinceNs] = (since ?? [0, 0]) as [number, number];
    const us = hrtimeUs(clock);
    const [seconds, ns] = [Math.floor(us / 1e6) - sinceSeconds, (us % 1e6) * 1000 - sinceNs];
    return ns < 0 ? [seconds - 1, ns + 1e9] : [seconds, ns];
  });
  patchTimeStamps(patches, clockOf);
  patchDateHeader(patches, clockOf);
  return () => {
    renewClass();
    reinstallWrapper(EngineDate, 'now', (now) => Function.prototype.toString.call(now) === NATIVE_NOW);
  };
}

/** Replaces the functions that take the present from the engine, and not from Date.now() or performance.now(). */
export function patchTimeStamps(patches: Patches, clockOf: ReplacementLookup<PatchedClock>): void {
  const wrap = (target: PatchTarget, substitute: Substitute<PatchedClock>): void =>
    patches.interceptUnlessSpied(target, substitutingHandler(clockOf, substitute));
  wrap('performance.mark', mark);
  wrap('performance.measure', measure);
  patchIntlAndTemporal(patches, clockOf, globalThis);
}

/** @param realm the globals of the thread or of a sandbox, each of which has an Intl and a Temporal of its own. */
export function patchIntlAndTemporal(
  patches: Patches,
  clockOf: ReplacementLookup<DateClock>,
  realm: typeof globalThis,
): void {
  patchIntl(patches, clockOf, realm.Intl);
  patchTemporal(patches, clockOf, Reflect.get(realm, 'Temporal'));
}

/** A spy from before the call answers inside too. One that only watches answers with the real time, which is replaced. */
function nowOf(
  owner: { now(): number },
  realMs: () => number,
  clockOf: ReplacementLookup<PatchedClock>,
  virtualMs: (clock: PatchedClock) => number,
): PatchHandler {
  const hasSpy = isSpy(owner.now);
  return (real, self, args) => {
    const clock = clockOf();
    if (clock === undefined) return real.apply(self, args);
    // performance.now() throws when it is called on another object.
    if (!hasSpy && self !== owner && typeof owner !== 'function') real.apply(self, args);
    if (!hasSpy) return virtualMs(clock);
    const beforeMs = realMs();
    const answer = real.apply(self, args) as number;
    return answer >= beforeMs && answer <= realMs() ? virtualMs(clock) : answer;
  };
}

/** The arguments of performance.measure(), with the present as the end unless they have one. */
function withEnd([name, start, end]: unknown[], nowMs: number): unknown[] {
  if (typeof start !== 'object' || start === null)
    return end === undefined ? [name, { start: start ?? 0, end: nowMs }] : [name, start, end];
  const hasEnd = end !== undefined || 'end' in start || 'duration' in start;
  return hasEnd ? [name, start, end] : [name, { ...start, end: nowMs }];
}

/** Without an argument, a formatter takes the date from the engine. */
function patchIntl(
  patches: Patches,
  clockOf: ReplacementLookup<DateClock>,
  intl: typeof Intl | undefined,
): void {
  const prototype: object = intl?.DateTimeFormat?.prototype ?? {};
  const orNow = (date: unknown): unknown => (date === undefined ? clockOf()?.readDateMs() : date);
  const getFormat = Object.getOwnPropertyDescriptor(prototype, 'format')?.get;
  if (getFormat === undefined) return;
  const formats = new WeakMap<object, (date: unknown) => string>();
  patches.intercept(
    'Intl.DateTimeFormat.prototype.formatToParts',
    (real, self, [date]) => real.call(self, orNow(date)),
    intl,
  );
  patches.replace(
    'Intl.DateTimeFormat.prototype.format',
    {
      get() {
        const format = getFormat.call(this) as (date: unknown) => string;
        if (!formats.has(format)) formats.set(format, (date) => format(orNow(date)));
        return formats.get(format);
      },
    },
    intl,
  );
}

/** The part of Temporal that is used here. Node.js has it from release 26 on. */
interface TemporalApi {
  readonly Now: { timeZoneId(): string };
  readonly Instant: {
    fromEpochMilliseconds(ms: number): { toZonedDateTimeISO(zone: unknown): Record<string, () => unknown> };
  };
}

function patchTemporal(
  patches: Patches,
  clockOf: ReplacementLookup<DateClock>,
  temporal: TemporalApi | undefined,
): void {
  if (temporal?.Now === undefined) return;
  const { Now, Instant } = temporal;
  const instant = (clock: DateClock) => Instant.fromEpochMilliseconds(clock.readDateMs());
  const zoned = (clock: DateClock, zone: unknown = Now.timeZoneId()) =>
    instant(clock).toZonedDateTimeISO(zone);
  const wrap = (target: PatchTarget, substitute: Substitute<DateClock>): void =>
    patches.intercept(target, substitutingHandler(clockOf, substitute), temporal);
  wrap('Temporal.Now.instant', instant);
  wrap('Temporal.Now.zonedDateTimeISO', (clock, [zone]) => zoned(clock, zone));
  for (const type of ['DateTime', 'Date', 'Time'] as const)
    wrap(`Temporal.Now.plain${type}ISO`, (clock, [zone]) => zoned(clock, zone)[`toPlain${type}`]?.());
}

/** Caches and cookies count from the Date header of a response. */
export function patchDateHeader(patches: Patches, clockOf: ReplacementLookup<PatchedClock>): void {
  patches.intercept('http.ServerResponse.prototype._storeHeader', (real, self, args) => {
    const store = (): unknown => real.apply(self, args);
    const clock = clockOf();
    if (clock === undefined) store();
    else addDateHeader(self as object, new Date(clock.dateMs).toUTCString(), store);
  });

  // The class of a server's HTTP/2 streams is not exported.
  let hasStreams = false;
  patches.intercept('net.Server.prototype.emit', (real, self, args) => {
    if (args[0] === 'stream' && !hasStreams) {
      hasStreams = true;
      const handler = substitutingHandler(clockOf, respondWithDate);
      patches.intercept('ServerHttp2Stream.respond', handler, Object.getPrototypeOf(args[1]));
    }
    return real.apply(self, args);
  });
}

function respondWithDate(...[clock, args, respond]: Parameters<Substitute<PatchedClock>>): unknown {
  const [headers = {}, options] = args as [object?, { sendDate?: boolean }?];
  const hasDate = Object.keys(headers).some((name) => name.toLowerCase() === 'date');
  if (hasDate || options?.sendDate === false || Array.isArray(headers)) return respond(...args);
  return respond({ ...headers, date: new Date(clock.dateMs).toUTCString() }, options);
}
