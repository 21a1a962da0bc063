/**
 * State that lasts as long as a set of globals. It is kept on their `Reflect`, which each realm has for itself. The runner lab reports every
 * new property of the global object as a leak, and its prototype is replaced by web-worker and can be shared by the windows of a DOM library.
 */
export function perRealm<State>(globals: typeof globalThis, name: string, create: () => State): State {
  const key = Symbol.for(`redis-test-cluster.${name}`);
  // The flag --frozen-intrinsics leaves only the global object extensible.
  const isUsable = Object.isExtensible(globals.Reflect) || key in Object(globals.Reflect);
  const owner: object = isUsable ? globals.Reflect : globals;
  if (!Object.hasOwn(owner, key)) Object.defineProperty(owner, key, { value: create(), configurable: true });
  return Reflect.get(owner, key) as State;
}
