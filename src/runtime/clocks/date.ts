/** `new Date()` asks the engine for the time, so code inside virtual time needs another constructor. */
import { locate } from '../catalogue.js';
import type { Patches, Source } from '../patches.js';
import type { Clock } from './clock.js';

/** One for all calls, so that what a module has saved in one call is still `Date` in the next. */
const virtualDates = new WeakMap<DateConstructor, DateConstructor>();

/** The global is not left to the registry, because test runners assign it, and what they assign has to be translated. */
export function patchDate(patches: Patches, clockOf: Source<Clock>): void {
  const RealDate = Date;
  const VirtualDate = virtualDates.get(RealDate) ?? virtualDateOf(RealDate, clockOf);
  virtualDates.set(RealDate, VirtualDate).set(VirtualDate, VirtualDate);
  let isOn = true;
  // Fake timers and spies put back what they found, which may be from before the call, or from a call that has ended.
  const assign = (given: unknown): void => {
    const isOurs = given === RealDate || given === VirtualDate;
    const get = (): unknown => (isOurs ? (isOn ? VirtualDate : RealDate) : given);
    // vitest saves Date when it starts. The others save it when they replace it.
    const isWatched = isOn ? locate('__vitest_worker__.rpc').names.length > 0 : !isOurs;
    const property = isWatched ? { get, set: assign } : { value: get(), writable: true };
    Object.defineProperty(globalThis, 'Date', { ...property, configurable: true });
  };
  assign(VirtualDate);
  patches.onUndo(() => {
    isOn = false;
    assign(globalThis.Date);
  });
  patches.replace('Date.prototype.constructor', { value: VirtualDate, writable: true });
}

function virtualDateOf(RealDate: DateConstructor, clockOf: Source<Clock>): DateConstructor {
  const VirtualDate: DateConstructor = new Proxy(RealDate, {
    construct(real, args, target) {
      const clock = args.length === 0 ? clockOf() : undefined;
      return Reflect.construct(
        real,
        clock ? [clock.readDateMs()] : args,
        target === VirtualDate ? real : target,
      );
    },
    apply: () => new VirtualDate().toString(),
  });
  return VirtualDate;
}
