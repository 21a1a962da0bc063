/** Tells the children that began while the nodes were starting where those are, through a file. */
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { holdProcessFor, realMonotonicMs, startRealTimer } from '../../server/io/natives.js';
import { NO_NODES, type NodesData } from './nodes.js';

const POLL_MS = 10;
/** A parent that was killed leaves the folder behind. Containers take the longest to start. */
const PATIENCE_MS = 120_000;

export class NodesFile {
  readonly path = join(mkdtempSync(join(tmpdir(), 'redis-test-cluster-')), 'nodes.json');
  readonly remove = (): void => {
    process.off('exit', this.remove);
    rmSync(dirname(this.path), { recursive: true, force: true });
  };

  constructor() {
    process.on('exit', this.remove);
  }

  write(nodes: NodesData): void {
    writeFileSync(`${this.path}.part`, JSON.stringify(nodes));
    renameSync(`${this.path}.part`, this.path);
  }
}

/** @returns null while the nodes are starting. */
export function readNodes(path: string): NodesData | null {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as NodesData;
  } catch {
    return existsSync(dirname(path)) ? null : NO_NODES;
  }
}

export async function awaitNodes(path: string): Promise<NodesData> {
  const endMs = realMonotonicMs() + PATIENCE_MS;
  while (realMonotonicMs() < endMs) {
    const nodes = readNodes(path);
    if (nodes !== null) return nodes;
    await holdProcessFor(new Promise<void>((wake) => startRealTimer(POLL_MS, wake)));
  }
  return NO_NODES;
}
