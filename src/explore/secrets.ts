/** The passwords that an exploration has seen. Errors and program output can quote them in any form. */
import { isSecretName, REDACTED, SecretValues } from '../base/secrets.js';
import { type ByteString, fromByteString } from '../server/resp/byte-string.js';

/** Matches the password in an ACL rule or in a `sentinel` directive. */
const PASSWORD_IN_LINE = /(?:\s>|\b(?:auth-pass \S+|sentinel-pass) )(\S+)/g;

export class Secrets extends SecretValues {
  constructor(...configs: readonly Readonly<Record<string, unknown>>[]) {
    super();
    for (const [name, value] of configs.flatMap((config) => Object.entries(config))) {
      if (isSecretName(name)) this.add(String(value));
      else
        for (const [, password = ''] of [value].flat().join(' ').matchAll(PASSWORD_IN_LINE))
          this.add(password);
    }
  }

  /**
   * Remembers the passwords among the arguments of a command.
   * @param redacted the result of redactArguments(), which also hides user names and ACL rules.
   */
  learn(name: string, argv: readonly ByteString[], redacted: readonly string[]): void {
    if (redacted === argv) return;
    for (const [index, word] of argv.entries()) {
      if (redacted[index] !== REDACTED) continue;
      if (name.startsWith('ACL')) this.add(word.startsWith('>') ? fromByteString(word.slice(1)) : '');
      else if (redacted[index + 1] !== REDACTED) this.add(fromByteString(word));
    }
  }
}
