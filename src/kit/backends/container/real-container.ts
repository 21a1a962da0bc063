/**
 * Marks the container of an `engine`, so that `run` does not replace it with built-in nodes. The mark is read
 * by another copy of this file.
 */
const REAL = Symbol.for('redis-test-cluster.real-container');

export function askForRealContainer(builder: object): void {
  Reflect.set(builder, REAL, true);
}

export function wantsRealContainer(builder: object): boolean {
  return REAL in builder;
}
