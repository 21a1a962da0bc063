/**
 * Stands for a class that is loaded when it is first made or asked about: `new`, `extends`, static members and `instanceof` reach
 * the class itself.
 * @param {() => any} load
 */
export function lateClass(load) {
  // Something that can be made, and whose prototype may be told to be another.
  function StandIn() {}
  /** @type {any} */
  const standIn = new Proxy(StandIn, {
    construct(_, args, target) {
      const type = load();
      return Reflect.construct(type, args, target === standIn ? type : target);
    },
    get: (_, key) =>
      key === Symbol.hasInstance
        ? (/** @type {unknown} */ value) => value instanceof load()
        : Reflect.get(load(), key),
    has: (_, key) => Reflect.has(load(), key),
    getPrototypeOf: () => Reflect.getPrototypeOf(load()),
  });
  return standIn;
}
