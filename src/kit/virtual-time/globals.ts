/** Random numbers and WebAssembly as code inside virtual time sees them. Code outside gets the originals. */
import { runInThisContext } from 'node:vm';
import { type ApplicationParts, current } from './context.js';
import type { Patches, Wrapper } from './patches.js';

export type Inside = (
  application: ApplicationParts,
  args: unknown[],
  real: (...args: unknown[]) => unknown,
) => unknown;

export function whenInside(inside: Inside): Wrapper {
  return (real, self, args) => {
    const application = current();
    return application === undefined ? real.apply(self, args) : inside(application, args, real.bind(self));
  };
}

/** A mock of vitest, Jest, node:test or sinon, or a function that was assigned by hand, which gives it no name. */
export function isSpy(value: unknown): boolean {
  if (typeof value !== 'function') return false;
  return value.name === '' || ['mock', 'isSinonProxy'].some((mark) => Reflect.get(value, mark) !== undefined);
}

/** Each function calls the real one first, which checks the arguments. A spy from before the call stays in place. */
export function patchRandomness(patches: Patches): void {
  const crypto = process.getBuiltinModule('node:crypto');
  const wrap = (owner: object, name: string, inside: Inside): void => {
    if (!isSpy(Reflect.get(owner, name))) patches.wrap(owner, name, whenInside(inside));
  };
  const { randomFillSync } = crypto;
  const fillRange = ({ random }: ApplicationParts, args: unknown[]): unknown => {
    const [target, offset = 0, size] = args as [NodeJS.ArrayBufferView, number?, number?];
    randomFillSync(target, offset, size);
    const unit = 'BYTES_PER_ELEMENT' in target ? target.BYTES_PER_ELEMENT : 1;
    random.fill(
      bytesOf(target).subarray(offset * unit, size === undefined ? undefined : (offset + size) * unit),
    );
    return target;
  };
  const fillAll = ({ random }: ApplicationParts, args: unknown[], real: Parameters<Inside>[2]): unknown => {
    const target = real(...args) as NodeJS.ArrayBufferView;
    random.fill(bytesOf(target));
    return target;
  };

  wrap(Math, 'random', ({ random }) => random.fraction());
  wrap(crypto, 'randomBytes', withCallback(fillAll));
  wrap(crypto, 'randomFillSync', fillRange);
  wrap(crypto, 'randomFill', withCallback(fillRange));
  wrap(crypto.webcrypto, 'getRandomValues', fillAll);
  for (const owner of [crypto, crypto.webcrypto]) wrap(owner, 'randomUUID', ({ random }) => random.uuid());
  wrap(crypto, 'randomUUIDv7', ({ random, clock }) => random.timedUuid(clock.readDateMs()));
  wrap(
    crypto,
    'randomInt',
    withCallback(({ random }, args, real) => {
      real(...args);
      const [min, max] = (args[1] === undefined ? [0, args[0]] : args) as [number, number];
      return min + Math.floor(random.fraction() * (max - min));
    }),
  );
}

/** V8 compiles on its own threads, which no async resource shows. */
export function patchWebAssembly(patches: Patches): void {
  // In Jest, fetch() compiles its parser in the realm of Node.js, not in that of the test.
  const realms = new Set<object>([globalThis, runInThisContext('globalThis')]);
  const held = whenInside(({ work }, args, real) =>
    work.hold(real(...args), 'the compilation of WebAssembly'),
  );
  for (const name of ['compile', 'instantiate', 'compileStreaming', 'instantiateStreaming'])
    for (const realm of realms) patches.wrap(Reflect.get(realm, 'WebAssembly') ?? {}, name, held);
}

/** From Node.js 24 on, the jobs of Web Crypto look like synchronous ones. */
export function patchWebCrypto(patches: Patches): void {
  const subtle = Object.getPrototypeOf(process.getBuiltinModule('node:crypto').subtle) as object;
  const held = whenInside(({ work }, args, real) => work.hold(real(...args), 'a crypto operation', true));
  for (const name of Object.getOwnPropertyNames(subtle))
    if (name !== 'constructor') patches.wrap(subtle, name, held);
}

/** Adds the form with a callback as last argument to a synchronous function. */
function withCallback(inside: Inside): Inside {
  return (application, args, real) => {
    const done = args.at(-1);
    if (typeof done !== 'function') return inside(application, args, real);
    return process.nextTick(done, null, inside(application, args.slice(0, -1), real));
  };
}

function bytesOf(target: ArrayBufferView | ArrayBuffer): Uint8Array {
  return ArrayBuffer.isView(target)
    ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength)
    : new Uint8Array(target);
}
