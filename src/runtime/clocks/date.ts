/** `new Date()` asks the engine for the time, so code inside virtual time needs another constructor. */
import { locatePatchTarget } from '../catalogue.js';
import type { Patches, ReplacementLookup } from '../patches.js';
import { threadGlobals } from '../thread.js';
import type { DateClock } from './clock.js';

/** One for all calls, so that what a module has saved in one call is still `Date` in the next. */
const virtualDates = new WeakMap<object, DateConstructor>();
/** The reverse. */
const realDates = new WeakMap<object, DateConstructor>();

/**
 * The global is not left to the registry, because test runners assign it, and what they assign has to be translated.
 * @returns a function that translates an assignment that no setter has seen.
 */
export function patchDate(patches: Patches, clockOf: ReplacementLookup<DateClock>): () => void {
  const found = realOf(Date) as DateConstructor;
  /** That of the engine too, which comes back when a mock from before the call ends. */
  const known = new Set<unknown>([found, nativeDateOf(found)]);
  let isOn = true;
  // vitest saves Date when it starts, and vi.useRealTimers() puts that back. The others save it when they replace it.
  const canFollowVitest = locatePatchTarget('__vitest_index__.vi.useRealTimers').names.length > 0;
  const needsSetter = !canFollowVitest && locatePatchTarget('__vitest_worker__.rpc').names.length > 0;
  // Fake timers and spies put back what they found, which may be from before the call, or from a call that has ended.
  const assign = (given: unknown): void => {
    const real = realOf(given);
    const isOurs = known.has(real);
    const get = (): unknown => (isOurs ? (isOn ? virtualOf(real as DateConstructor, clockOf) : real) : given);
    // Stubbing libraries replace only a plain property.
    const isWatched = isOn ? needsSetter : !isOurs;
    const property = isWatched ? { get, set: assign } : { value: get(), writable: true };
    Object.defineProperty(globalThis, 'Date', { ...property, configurable: true });
  };
  protectDateFromJest(nativeDateOf(found));
  assign(found);
  patches.intercept('__vitest_index__.vi.useRealTimers', (real, self, args) => {
    const result = real.apply(self, args);
    if (isOn) assign(globalThis.Date);
    return result;
  });
  patches.onUndo(() => {
    isOn = false;
    assign(globalThis.Date);
  });
  patches.replace('Date.prototype.constructor', { value: virtualOf(found, clockOf), writable: true });
  keepSourceText(patches, nativeDateOf(found));
  return () => {
    if (known.has(globalThis.Date)) assign(globalThis.Date);
  };
}

/** The text of a proxy has no name, and a common test for a date looks for that name in the text of its constructor. */
function keepSourceText(patches: Patches, RealDate: DateConstructor): void {
  function value(this: unknown): string {
    return Function.prototype.toString.call(Object(this).prototype === RealDate.prototype ? RealDate : this);
  }
  patches.replace('Date.toString', { value, writable: true }, RealDate);
}

/**
 * After a file, Jest 30 deletes the properties of each value that was assigned to a global, unless the value has this mark.
 * Nodes and clients that outlive their file still need Date, so the mark is never removed.
 */
export function protectDateFromJest(RealDate: DateConstructor): void {
  if (!(Symbol.for('$$jest-deletion-mode') in threadGlobals)) return;
  const mark = Symbol.for('$$jest-protect-from-deletion');
  Reflect.defineProperty(RealDate, mark, { value: [], configurable: true, writable: true });
}

function realOf(given: unknown): unknown {
  return realDates.get(Object(given)) ?? given;
}

/** The mock of vi.setSystemTime() is a subclass of it. */
export function nativeDateOf(given: DateConstructor): DateConstructor {
  const parent = realOf(Object.getPrototypeOf(given)) as Partial<DateConstructor>;
  return typeof parent.now === 'function'
    ? nativeDateOf(parent as DateConstructor)
    : (realOf(given) as DateConstructor);
}

function virtualOf(RealDate: DateConstructor, clockOf: ReplacementLookup<DateClock>): DateConstructor {
  const VirtualDate = virtualDates.get(RealDate) ?? virtualDateOf(RealDate, clockOf);
  virtualDates.set(RealDate, VirtualDate);
  realDates.set(VirtualDate, RealDate);
  return VirtualDate;
}

/** A mock from before the call answers inside too, unless it shows the real time. */
export function virtualDateOf(
  RealDate: DateConstructor,
  clockOf: ReplacementLookup<DateClock>,
): DateConstructor {
  const EngineDate = nativeDateOf(RealDate);
  const showsRealTime = (): boolean => {
    const [before, shown, after] = [new EngineDate(), new RealDate(), new EngineDate()];
    return before <= shown && shown <= after;
  };
  const VirtualDate: DateConstructor = new Proxy(RealDate, {
    construct(real, args, target) {
      const clock = args.length === 0 ? clockOf() : undefined;
      const isVirtual = clock !== undefined && (real === EngineDate || showsRealTime());
      return Reflect.construct(
        real,
        isVirtual ? [clock.readDateMs()] : args,
        target === VirtualDate ? real : target,
      );
    },
    apply: () => new VirtualDate().toString(),
  });
  return VirtualDate;
}
