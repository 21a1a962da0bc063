/** Keeps the guard in commands that clear or replace NODE_OPTIONS, as many scripts in package.json do. */
import { nameOfProgram } from './commands.js';
import { INHERITED } from './inheritance.js';
import { PRELOAD, withPreload } from './preload.js';

const CLEARING_ENV =
  /(?<![\w./-])(?:\/usr\/bin\/)?env(?:\s+(?:-i|-|--ignore-environment|-u\s*\w+|--unset=\w+)(?=\s))+/g;
/** Not behind a program that only prints or searches it. */
const ASSIGNMENT = /(?<=^|[\s;&|("'])(?<!\b(?:echo|printf|grep|sed)\b[^;&|\n]{0,200})NODE_OPTIONS=/g;
const UNSET = /\bunset NODE_OPTIONS(?=\s*($|[;&|\n)"']))/g;

/** @param inheritance the value of the variable INHERITED. */
export function withGuardInScript(script: string, inheritance: string): string {
  if (PRELOAD === null || process.platform === 'win32' || !/NODE_OPTIONS|env\s+-/.test(script)) return script;
  // Backslashes also work inside the quotes of a nested shell, and a plain path needs no quotes for Node.js.
  const flags = `${withPreload().replace(/"([\w@+./-]+)"/g, '$1')} `.replace(/[^\w@+./=-]/g, '\\$&');
  const restored = `NODE_OPTIONS=${flags} ${INHERITED}=${Buffer.from(inheritance).toString('base64url')}`;
  return script
    .replace(ASSIGNMENT, (start) => start + flags)
    .replace(UNSET, () => `export NODE_OPTIONS=${flags}`)
    .replace(CLEARING_ENV, (env) =>
      /\s(-i?|--ignore-environment)(\s|$)|NODE_OPTIONS/.test(env) && startsNode(script)
        ? `${env} ${restored}`
        : env,
    );
}

/** The same for the program `env`, and for a shell behind it, when no shell starts it. */
export function withGuardInArguments(args: readonly string[], inheritance: string): string[] {
  const at = args.findIndex((arg) => nameOfProgram(String(arg)) === 'env');
  if (PRELOAD === null || at < 0 || !startsNode(args.join(' '))) return [...args];
  let end = at + 1;
  while (args[end]?.startsWith('-')) end += args[end] === '-u' ? 2 : 1;
  const rest = args
    .slice(end)
    .map((arg) => arg.replace(/^NODE_OPTIONS=(.*)/s, (_, own) => `NODE_OPTIONS=${withPreload(own)}`));
  const restored = end === at + 1 ? [] : [`NODE_OPTIONS=${withPreload()}`, `${INHERITED}=${inheritance}`];
  return [...args.slice(0, end), ...restored, ...rest];
}

/** Another program that gets an empty environment must find it empty. */
function startsNode(command: string): boolean {
  return /\b(node|npm|npx|yarn|pnpm|tsx)\b|\.[cm]?[jt]s\b/.test(command);
}
