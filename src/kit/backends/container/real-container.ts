/**
 * Marks a testcontainers container as one that must really start, because the option `engine` names its
 * image. Without the mark, `redis-test-cluster run` would replace the container with built-in nodes. The mark
 * is a global symbol, because a second loaded copy of this module reads it.
 */
const REAL = Symbol.for('redis-test-cluster.real-container');

export function askForRealContainer(builder: object): void {
  Reflect.set(builder, REAL, true);
}

export function wantsRealContainer(builder: object): boolean {
  return REAL in builder;
}
