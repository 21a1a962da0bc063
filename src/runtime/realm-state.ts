/**
 * State that lasts as long as a set of globals. It is kept on their prototype, which each realm has for itself, because the test
 * runner lab reports every new property of the global object as a leak, even a symbol that is not enumerable.
 */
export function perRealm<State>(globals: typeof globalThis, name: string, create: () => State): State {
  const owner: object = Object.getPrototypeOf(globals);
  const key = Symbol.for(`redis-test-cluster.${name}`);
  if (!Object.hasOwn(owner, key)) Object.defineProperty(owner, key, { value: create(), configurable: true });
  return Reflect.get(owner, key) as State;
}
