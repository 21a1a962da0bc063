/** Finds the servers that shell scripts are going to start, so that their first clients are not led to the launcher's nodes. */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Variables } from '../../kit/addresses/environment.js';
import { type Command, commandOf, nameOfProgram, startOf } from '../../kit/processes/commands.js';
import { startsNode } from '../../kit/processes/scripts.js';
import { serversStartedBy } from '../../kit/processes/server-starts.js';
import type { Address } from '../../kit/routing/hosts.js';

const MAX_SCRIPT_BYTES = 65_536;
/** The depth of scripts within scripts that is followed. */
const MAX_DEPTH = 3;
const SHELL = /^(sh|bash|dash|zsh|ash|ksh|source|\.)$/;
const SERVER = /^(redis|valkey)-(server|sentinel)$/;
/** Stands for a text that is known only when the script runs. */
const UNKNOWN = '\0';
const NO_COMMANDS = /(?<=^|\s)#.*|\\\n|<<-?\s*["']?(\w+)["']?.*\n[\s\S]*?^\s*\1$/gm;
const OWN_FOLDER = /\$\(dirname "?\$\{?(0|BASH_SOURCE(\[0\])?)\}?"?\)|\$\{0%\/\*\}/g;
const SUBSTITUTION = /\$\([^()]*\)|`[^`]*`/g;
const ASSIGNMENT = /^\s*(?:export |local |readonly )?(\w+)=("[^"]*"|'[^']*'|[^\s;]*)\s*(?=;|$)/;
const VARIABLE = /\$(\w+|[@*])|\$\{(\w+)(?::?[-=]([^}]*))?\}/g;
const REDIRECTION = /\s\d?>>?\s*[^\s;&|]+/g;
/** It has no other block within it. */
const BRANCH = /\b(if|case)\s(?:(?!\b(?:if|case)\s)[\s\S])*?\b(fi|esac)\b|\|\|.*/g;
const ASKS_FIRST = /^(?:(?!-server\s)[\s\S])*\b(-cli|nc|pgrep|lsof)\s/;

/** The text of a shell script; '' for any other file. */
export function scriptAt(path: string): string {
  const isScript = /\.(sh|bat|cmd)$/i.test(path) || /^#!.*sh\b/.test(startOf(path, 128));
  return isScript ? startOf(path, MAX_SCRIPT_BYTES) : '';
}

/** `likely` leaves out a server whose start the script may well skip. */
type Starts = 'likely' | 'possible';

/** The addresses of the servers in the script files that a command runs. One that the text does not show is left out. */
export function serversOfScripts(
  { steps, folder }: Command,
  variables: Variables,
  starts: Starts = 'likely',
): Address[] {
  let present = folder;
  return steps.flatMap((words) => {
    if (words[0] === 'cd') present = resolve(present, words[1] ?? '');
    return serversOfFile(words.map(String), present, variables, starts, 0);
  });
}

function serversOfFile(
  words: readonly string[],
  folder: string,
  given: Variables,
  starts: Starts,
  depth: number,
): Address[] {
  const hasShell = SHELL.test(nameOfProgram(words[0] ?? ''));
  const at = hasShell ? words.findIndex((word, index) => index > 0 && !word.startsWith('-')) : 0;
  const [file = '', ...args] = at < 0 ? [] : words.slice(at);
  if (depth >= MAX_DEPTH || !(hasShell || file.includes('/')) || (folder + file).includes(UNKNOWN)) return [];
  const path = resolve(folder, file);
  const text = hasShell ? startOf(path, MAX_SCRIPT_BYTES) : scriptAt(path);
  if (!/(redis|valkey)-(server|sentinel)|\.sh\b/.test(text)) return [];
  const positions = Object.fromEntries([path, ...args].entries());
  const variables: Variables = { ...given, ...positions, '@': args.join(' '), '*': args.join(' ') };
  const expanded = (line: string): string =>
    line
      .replace(VARIABLE, (_, plain, braced, fallback) => {
        const value = variables[plain ?? braced];
        return value || (fallback ?? value ?? UNKNOWN);
      })
      .replace(/"?\$\{[^}]*\}"?/g, UNKNOWN);
  let present = folder;
  return linesOf(text, dirname(path), starts).flatMap((line) => {
    const [assignment = '', name, value = ''] = ASSIGNMENT.exec(line) ?? [];
    if (name !== undefined) variables[name] = expanded(value).replace(/^(["'])(.*)\1$/, '$2');
    const { steps } = commandOf('sh', ['sh', '-c', expanded(line.slice(assignment.length))], present);
    return steps.flatMap((step) => {
      const words = step[0] === '{' ? step.slice(1) : step;
      if (words[0] === 'cd') present = resolve(present, words[1] ?? '');
      return SERVER.test(nameOfProgram(words[0] ?? ''))
        ? addressesOf(words, present)
        : serversOfFile(words, present, variables, starts, depth + 1);
    });
  });
}

/**
 * A script that also runs the tests, or that first looks for a running server, may well skip the start in a branch. Its clients then
 * need the launcher's nodes, so the starts in its branches do not count as likely.
 */
function linesOf(script: string, folder: string, starts: Starts): string[] {
  let text = script
    .replace(NO_COMMANDS, (_, end) => (end === undefined ? '' : UNKNOWN))
    .replace(OWN_FOLDER, () => folder);
  text = without(text, SUBSTITUTION, UNKNOWN).replace(REDIRECTION, '');
  const skipsBranches = starts === 'likely' && (startsNode(text) || ASKS_FIRST.test(text));
  return (skipsBranches ? without(text, BRANCH, '') : text).split('\n');
}

/** Replaces from the inside out. */
function without(text: string, pattern: RegExp, replacement: string): string {
  const shorter = text.replace(pattern, replacement);
  return shorter === text ? text : without(shorter, pattern, replacement);
}

function addressesOf(words: readonly string[], folder: string): Address[] {
  const [, file = '--'] = words;
  // The script may be going to write the file, and an unknown word that is no value may be any option.
  const isOpen = (word: string, index: number): boolean =>
    word.includes(UNKNOWN) && !/^--(?!(tls-)?port$|unixsocket$|include$)/.test(words[index - 1] ?? '');
  const hasPort = words.includes('--port');
  if (words.some(isOpen) || !(hasPort || file.startsWith('-') || existsSync(resolve(folder, file))))
    return [];
  return serversStartedBy({ steps: [words], folder, scriptAt: -1 }, {});
}
