/** Finds the secrets among the application's environment variables. */

import { readFileSync, statSync } from 'node:fs';
import { parseEnv } from 'node:util';
import { decodeText } from '../../base/text.js';

const SECRET_NAME =
  /passw|passphrase|secret|credential|token(?:_|$)|(?:^|_)(?:pass|pw|auth|jwt|salt|dsn)$|_pwd$|(?:_|api)key$|access_key/i;
/** Matches the names of settings about a secret, such as TOKEN_TTL, whose values would garble the output. */
const SETTING_NAME = /_(?:ttl|port|host|file|path|dir|length|rounds|prefix|enabled|expir\w+)$/i;
/** Matches `NAME=value` in a command, as `env` and a shell take it. */
const ASSIGNMENT = /\b(\w+)=(?:"([^"]*)"|'([^']*)'|([^\s;&]+))/g;

/** The values of the variables with a secret's name: in the environment, in the command, and in the file .env. */
export function secretVariables(command: readonly string[], env = process.env, file = '.env'): string[] {
  // Python projects often have a folder of that name.
  const isFile = statSync(file, { throwIfNoEntry: false })?.isFile();
  const variables = [
    ...Object.entries(env),
    ...[...command.join(' ').matchAll(ASSIGNMENT)].map(([, name, ...values]) => [name, values.join('')]),
    ...Object.entries(isFile ? parseEnv(decodeText(readFileSync(file))) : {}),
  ];
  return variables.flatMap(([name = '', value = '']) =>
    SECRET_NAME.test(name) && !SETTING_NAME.test(name) && !/^(?:true|false|null)$/i.test(value) ? value : [],
  );
}
