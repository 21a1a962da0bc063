/** Thrown when a node cannot load or open its files. The cause is in its log, and the exit code is 1. */
export class StartError extends Error {}
