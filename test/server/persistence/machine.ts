/** Nodes on virtual time whose processes end and start again on the same disk. */
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { NodeEnvironment, type NodeSettings, type NodeUnderTest } from '../node/world.js';

export function startWith(
  config: NonNullable<NodeSettings['config']>,
  version?: RedisVersion,
): NodeUnderTest {
  return new NodeEnvironment().start({ config, ...(version === undefined ? {} : { version }) });
}

/** SIGKILL, and a start with the same files. */
export function killAndRestart(machine: NodeUnderTest): void {
  machine.process.kill();
  machine.logs.length = 0;
  machine.process.start();
}

/** A field of INFO. */
export function infoOf(machine: NodeUnderTest, field: string): string {
  return new RegExp(`^${field}:(.*)\\r$`, 'm').exec(machine.ask('INFO everything'))?.[1] ?? '';
}

export function textOf(machine: NodeUnderTest, file: string): string {
  const content = machine.storage.read(file);
  return content === null ? '' : Buffer.from(content).toString('latin1');
}
