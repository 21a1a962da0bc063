/** Reads the processes of the application from a Procfile. */

import { readFileSync } from 'node:fs';
import { decodeText } from '../../base/text.js';
import { CommandLineError } from '../../cli/command-line-error.js';
import type { RunArguments } from '../launcher/arguments.js';

/** The process that gets the variable PORT. */
export const WEB = 'web';
/** The process that runs to its end before the others start. */
export const RELEASE = 'release';

export interface ApplicationProcess {
  /** Null for the command after `--`. */
  readonly name: string | null;
  readonly command: RunArguments['command'];
}

/**
 * @param expand replaces the placeholders in a command.
 * @throws CommandLineError
 */
export function readProcfile(path: string, expand: (command: string) => string): ApplicationProcess[] {
  const refuse = (problem: string): CommandLineError =>
    new CommandLineError(`--procfile ${path}: ${problem}`);
  let text: string;
  try {
    text = decodeText(readFileSync(path));
  } catch (error) {
    throw refuse(`the file cannot be read (${Object(error).code}). Check its path.`);
  }
  const processes: ApplicationProcess[] = [];
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    if (/^\s*(#|\/\/|$)/.test(line)) continue;
    // The line is not quoted, because it may have a password.
    const [, name, command = ''] = /^([\w-]+)\s*:\s*([^\s\0][^\0]*)$/.exec(line.trim()) ?? [];
    if (name === undefined)
      throw refuse(`line ${index + 1} must have the form "name: command", as in "web: node web.js".`);
    if (processes.some((one) => one.name === name))
      throw refuse(`line ${index + 1} repeats the name ${name}. Give each process its own name.`);
    const script = expand(command);
    processes.push({
      name,
      command: process.platform === 'win32' ? ['cmd', '/d', '/c', script] : ['sh', '-c', script],
    });
  }
  if (processes.every(({ name }) => name === RELEASE))
    throw refuse('it has no process that keeps running. Add a line such as "web: node web.js".');
  return processes;
}
