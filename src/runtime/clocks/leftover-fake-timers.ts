/** The fake timers that an earlier test file has left on, where a runner gives several files the same globals. */
import { unpatchedOf } from '../thread.js';

/** Those that virtual time checks or replaces. fake-timers keeps each original on its clock, with an underscore before the name. */
const GLOBALS = ['setTimeout', 'Date', 'performance', 'Intl'];
const OF_PROCESS = ['hrtime', 'nextTick'];

/** Puts the originals in their place. @returns a function that brings the fakes back, with their date and their timers. */
export function suspendLeftoverFakeTimers(): () => void {
  const returns = [...GLOBALS, ...OF_PROCESS].flatMap((name) => {
    const owner = GLOBALS.includes(name) ? globalThis : process;
    const fake: unknown = Reflect.get(owner, name);
    const { clock } = Object(fake);
    if (clock?.[`_${name}`] === undefined) return [];
    Reflect.set(owner, name, behind(fake, name));
    return () => {
      // What the fake had saved was a wrapper of the earlier file.
      clock[`_${name}`] = Reflect.get(owner, name);
      Reflect.set(owner, name, fake);
    };
  });
  return () => {
    for (const bringBack of returns) bringBack();
  };
}

/** A spy can put back a fake that has ended, which the next fake then takes for the original. */
function behind(value: unknown, name: string): unknown {
  const saved: unknown = Object(value).clock?.[`_${name}`];
  return saved === undefined ? unpatchedOf(Object(value)) : behind(saved, name);
}
