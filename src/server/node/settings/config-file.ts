/** The redis.conf of a node: what CONFIG REWRITE writes and the next start reads. It lies in the node's storage. */
import type { ConfigFile } from '../../commands/context.js';
import { parseConfigFile } from '../../config/config-file.js';
import type { NodeStorage } from '../node-host.js';

/** The path is absolute, so CONFIG SET dir does not move the file. */
const FILE = '/redis.conf';

/** The text that CONFIG REWRITE last wrote to each storage. */
const written = new WeakMap<NodeStorage, string>();

/** Whether this text is from CONFIG REWRITE, not from the user, whose file may lack directives. */
export function isFromConfigRewrite(storage: NodeStorage, text: string): boolean {
  return written.get(storage) === text;
}

/** The `replicaof` that CONFIG REWRITE has saved, if any. */
export function savedMasterOf(storage: NodeStorage): { host: string; port: number } | null {
  const text = configFileOf(storage).read();
  if (text === null || !isFromConfigRewrite(storage, text)) return null;
  const [host, port] = parseConfigFile(text).find(({ name }) => name === 'replicaof')?.args ?? [];
  return host === undefined ? null : { host, port: Number(port) };
}

export function configFileOf(storage: NodeStorage): ConfigFile {
  return {
    path: FILE,
    read(): string | null {
      const content = storage.read(FILE);
      return content === null ? null : Buffer.from(content).toString('latin1');
    },
    write(text): void {
      storage.write(FILE, Buffer.from(text, 'latin1'), true);
      written.set(storage, text);
    },
  };
}
