/** Reads the directives that decide where a server is going to listen. */
import { resolve } from 'node:path';
import { globFiles } from '../../server/io/glob-files.js';
import { readFileStart } from './program-paths.js';

type Settings = Record<'port' | 'tls-port' | 'unixsocket' | 'dir' | 'bind', string[]>;

const DIRECTIVE =
  /^[ \t]*(port|tls-port|unixsocket|dir|bind|include)[ \t=]+((?:(["'])(.+?)\3|([^\s"']+)).*)/gim;
/** The depth of nested configuration files that is followed. */
const MAX_DEPTH = 3;
/** The most bytes read from a configuration file, about ten times the size of Redis's own redis.conf. */
const MAX_FILE_BYTES = 1024 * 1024;

/** The values in a server's configuration file and in the files that it includes, and then those in its flags. */
export function readServerSettings(args: readonly string[], folder: string): Settings {
  const settings: Settings = { port: [], 'tls-port': [], unixsocket: [], dir: [], bind: [] };
  const include = (file: string, depth: number): void => {
    // An included path is resolved against the earlier `dir` directives, which Redis applies at once.
    const path = resolve(folder, ...settings.dir, file);
    for (const one of /[*?[]/.test(file) ? globFiles(path) : [path])
      read(readFileStart(one, MAX_FILE_BYTES, 'utf8'), depth);
  };
  const read = (text: string, depth: number): void => {
    for (const [, given = '', all = '', , quoted, plain = ''] of text.matchAll(DIRECTIVE)) {
      const name = given.toLowerCase() as keyof Settings | 'include';
      if (name !== 'include') settings[name].push(name === 'bind' ? all : (quoted ?? plain));
      else if (depth < MAX_DEPTH) include(quoted ?? plain, depth + 1);
    }
  };
  const [file = '-'] = args;
  if (!file.startsWith('-')) include(file, 0);
  const flags = args.map((arg) => (/^[^-].* /.test(arg) ? `"${arg}"` : arg)).join(' ');
  read(flags.replace(/(^| )--/g, '\n'), 0);
  return settings;
}
