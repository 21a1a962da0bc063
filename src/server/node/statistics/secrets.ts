/** Redacts credentials in a command before it is logged or monitored (redactClientCommandArgument in networking.c). */

import { keywordOf } from '../../commands/keywords.js';
import type { KnownCommand } from '../../commands/known-command.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';

const hidesUserNames = since({ redis: '7.4.0', valkey: '8.0.0' });

export const REDACTED = '(redacted)';

export function withoutSecrets(
  { fullName, version }: KnownCommand,
  argv: readonly ByteString[],
): readonly ByteString[] {
  switch (fullName) {
    case 'auth':
      // With more than two arguments, AUTH is a syntax error before anything is redacted.
      return argv.length > 3 ? argv : [argv[0]!, ...argv.slice(1).map(() => REDACTED)];
    case 'hello':
      return withoutLogin(argv, 2, ({ option, following }) =>
        option === 'auth' && following >= 2 ? 2 : option === 'setname' && following >= 1 ? -1 : null,
      );
    case 'acl|getuser':
    case 'acl|deluser':
    case 'acl|setuser':
      if (fullName !== 'acl|setuser' && !hidesUserNames(version)) return argv;
      return argv.map((argument, index) => (index < 2 ? argument : REDACTED));
    case 'migrate':
      return withoutLogin(argv, 6, ({ option, following }) => {
        if (option === 'auth' && following >= 1) return 1;
        if (option === 'auth2' && following >= 2) return 2;
        return option === 'copy' || option === 'replace' ? 0 : null;
      });
    default:
      return argv;
  }
}

interface Option {
  readonly option: string;
  readonly following: number;
}

/**
 * Redacts the credentials among a command's options.
 * @param secretsAfter how many secrets follow an option; negative to skip that many other arguments; null to stop.
 */
function withoutLogin(
  argv: readonly ByteString[],
  firstOption: number,
  secretsAfter: (option: Option) => number | null,
): readonly ByteString[] {
  const shown = [...argv];
  for (let index = firstOption; index < argv.length; index++) {
    const secrets = secretsAfter({
      option: keywordOf(argv[index]!),
      following: argv.length - 1 - index,
    });
    if (secrets === null) break;
    for (let count = 1; count <= secrets; count++) shown[index + count] = REDACTED;
    index += Math.abs(secrets);
  }
  return shown;
}
