/** The directives with which a server would not start in its container, or would serve no client outside of it. */
import { posix } from 'node:path';
import { describeValue } from '../../../base/arguments.js';
import type { ConfigLine } from '../../../server/config/config.js';
import { fromByteString } from '../../../server/resp/byte-string.js';
import { type ContainerFiles, whyNotWritable } from '../../../shell/tools.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import type { Image } from './image.js';

interface Configured {
  readonly command: {
    readonly folder: string;
    readonly isSentinel: boolean;
    readonly startup: { readonly hasModules: boolean };
  };
  readonly image: Image;
  readonly files: ContainerFiles;
  readonly lines: readonly ConfigLine[];
  readonly isOnHost: boolean;
  /** The path of the server's configuration file, if it has one. */
  readonly file: string | null;
}

export const LOOPBACK_BIND_PATTERN = /^-?(localhost|127\.[\d.]+|::1)$/i;

/** Returns the first argument of the last directive with this name, or '' if there is none. */
export function directiveValueIn(lines: readonly ConfigLine[], name: string): string {
  return lines.findLast((line) => line.name === name)?.args[0] ?? '';
}

/**
 * Returns an image's default for `protected-mode`. It is off, except in Redis Stack with a replaced command.
 */
export function defaultProtectedMode(
  image: Image,
  { startup, isSentinel }: Configured['command'],
): ConfigLine {
  const isOn = image.kind === 'stack' && !startup.hasModules && !isSentinel;
  return { name: 'protected-mode', args: [isOn ? 'yes' : 'no'], number: null, text: '' };
}

/** Throws UnsupportedContainer if the server would not start, or would be unreachable, under Docker. */
export function assertServerReachable(server: Configured): void {
  const mistake = mistakeInFiles(server) ?? (server.isOnHost ? null : mistakeInNetwork(server));
  if (mistake !== null) throw new UnsupportedContainer(mistake);
}

function mistakeInFiles({ command, files, lines, file }: Configured): string | null {
  const last = (name: string): string => fromByteString(directiveValueIn(lines, name));
  const folder = posix.resolve(command.folder, last('dir'));
  if (files.hasFolder?.(folder) === false)
    return `its dir ${describeValue(folder)} is no folder of the container`;
  const written = [
    command.isSentinel && file !== null && posix.resolve(command.folder, file),
    last('logfile'),
    /^yes$/i.test(last('appendonly')) && (last('appenddirname') || 'appendonlydir'),
    /^yes$/i.test(last('cluster-enabled')) && (last('cluster-config-file') || 'nodes.conf'),
  ].flatMap((path) => (path ? posix.resolve(folder, path) : []));
  for (const path of written) {
    const problem = whyNotWritable(files, path);
    if (problem !== null) return `its server has to write ${describeValue(path)}: ${problem}`;
  }
  return null;
}

function mistakeInNetwork({ command, image, lines }: Configured): string | null {
  const bound = lines.findLast(({ name }) => name === 'bind')?.args.flatMap((arg) => arg.split(' ')) ?? [];
  if (bound.length > 0 && bound.every((address) => LOOPBACK_BIND_PATTERN.test(address)))
    return `with ${describeValue(`bind ${bound.join(' ')}`)} nothing outside of its container reaches it`;
  const isProtected = /^yes$/i.test(
    directiveValueIn([defaultProtectedMode(image, command), ...lines], 'protected-mode'),
  );
  const hasLogin =
    directiveValueIn(lines, 'requirepass') !== '' || lines.some(({ name }) => /^(user|aclfile)$/.test(name));
  // Before Redis 7, any `bind` directive turned protected mode off.
  if (isProtected && !hasLogin && !(image.older !== undefined && bound.length > 0))
    return 'in protected mode and without a password it refuses every client outside of its container';
  return null;
}
