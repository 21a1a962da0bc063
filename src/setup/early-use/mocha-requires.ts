/** Reads Mocha's option `require` from all the places that Mocha takes it from. */
import { dirname, join, resolve } from 'node:path';
import { fileNamesIn } from '../../server/io/glob-files.js';
import {
  readCodeWithoutComments,
  settingValuesIn,
  splitCommandLine,
  stringLiteralsIn,
  valuesOfFlag,
} from './project-files.js';

/** Mocha reads only the first that exists. */
const CONFIGS = ['cjs', 'js', 'mjs', 'yaml', 'yml', 'jsonc', 'json'].map((ending) => `.mocharc.${ending}`);
/** The rest of the key's line, and the lines up to the next key. */
const YAML_REQUIRE = /^ *["']?require["']? *:(.*(?:\n(?! *["']?[\w-]+["']? *:(?:\s|$)).*)*)/m;

/** In the order of loading. Paths are relative to the working directory. @param commandLine begins with the flags of Node.js. */
export function requiredByMocha(commandLine: readonly string[]): string[] {
  const words = [...commandLine, ...splitCommandLine(process.env['MOCHA_OPTIONS'] ?? '')];
  const from = (flag: string, names: readonly string[], read: (file: string) => string[]): string[] => {
    if (words.includes(`--no-${flag}`)) return [];
    const file = valuesOfFlag(new RegExp(`^--${flag}$`), words)[0] ?? nearest(names, process.cwd());
    return file === undefined ? [] : read(resolve(process.cwd(), file));
  };
  return [
    ...valuesOfFlag(/^(-r|--require|--import)$/, words),
    ...from('config', CONFIGS, requiredInConfig),
    ...from('package', ['package.json'], requiredInPackage),
  ].flatMap((value) => value.split(/ *, */));
}

function requiredInConfig(file: string): string[] {
  if (!/\.ya?ml$/.test(file)) return settingValuesIn('require', file).flatMap(stringLiteralsIn);
  const [, value = ''] = YAML_REQUIRE.exec(readCodeWithoutComments(file).replace(/\r|(^| )#.*/gm, '')) ?? [];
  return splitCommandLine(value.replace(/^ *- |[[\],]/gm, ' '));
}

function requiredInPackage(file: string): string[] {
  try {
    return [JSON.parse(readCodeWithoutComments(file)).mocha?.require ?? []].flat().map(String);
  } catch {
    return [];
  }
}

function nearest(names: readonly string[], folder: string): string | undefined {
  const present = fileNamesIn(folder);
  const name = names.find((one) => present.includes(one));
  if (name !== undefined) return join(folder, name);
  return dirname(folder) === folder ? undefined : nearest(names, dirname(folder));
}
