/**
 * Which forms of which commands got a reply with data. An error, nil or an empty array is the same on both servers
 * whatever the option does, so it proves nothing about it. A form is a command, a command with one option, or a
 * command with one option and without another, such as `XREADGROUP CLAIM without COUNT`.
 */
import { argumentDocsOf } from '../../../src/server/commands/arguments/index.js';
import type { ArgumentDoc } from '../../../src/server/commands/arguments/notation.js';
import type { ResolvedCommand } from '../../../src/server/commands/table.js';
import { parseTypedReply, type TypedReply } from '../typed-reply.js';

export interface CommandForm {
  readonly command: ResolvedCommand;
  readonly option?: string;
  readonly without?: string;
}

/** Forms that cannot get a reply with data in this run. */
const UNREACHABLE = [
  // They need a second server, or an LFU policy: see migrate.parity.test.ts and generic.parity.test.ts.
  /^(MIGRATE|OBJECT FREQ)/,
  // The reply is 0 on fresh keys, and whenever nothing is added.
  /^(OBJECT IDLETIME|GEOADD XX without CH)$/,
  // The ID would come from the clock of each server: see newer-commands.parity.test.ts and stream.parity.test.ts.
  /^XADD (\*|IDMP)/,
];

export class Coverage {
  readonly total: number;
  /** By the lower-case name of the command. */
  readonly #open = new Map<string, CommandForm[]>();

  constructor(commands: readonly ResolvedCommand[], isCluster: boolean) {
    // In cluster mode these options are refused, at least by some releases.
    const skipped = isCluster ? [...UNREACHABLE, /^(MOVE|SORT(_RO)? (BY|GET))/] : UNREACHABLE;
    for (const command of commands)
      this.#open.set(
        command.fullName,
        formsOf(command).filter((form) => !skipped.some((pattern) => pattern.test(formNameOf(form)))),
      );
    this.total = this.holes.length;
  }

  get holes(): CommandForm[] {
    return [...this.#open.values()].flat();
  }

  /** @param reply of the real server. */
  record(call: readonly string[], reply: Buffer): void {
    for (const name of [`${call[0]}`.toLowerCase(), `${call[0]}|${call[1]}`.toLowerCase()]) {
      const open = this.#open.get(name) ?? [];
      if (open.length > 0 && hasData(parseTypedReply(reply)))
        this.#open.set(
          name,
          open.filter((form) => !hasForm(call, form)),
        );
    }
  }
}

export function hasForm(call: readonly string[], { option, without }: CommandForm): boolean {
  const words = call.slice(1).map((word) => word.toUpperCase());
  return (
    (option === undefined || words.includes(option)) && (without === undefined || !words.includes(without))
  );
}

export function formNameOf({ command, option, without }: CommandForm): string {
  return [command.fullName.replace('|', ' ').toUpperCase(), option, without && `without ${without}`]
    .filter(Boolean)
    .join(' ');
}

function formsOf(command: ResolvedCommand): CommandForm[] {
  const all = argumentDocsOf(command);
  const forms: CommandForm[] = [{ command }];
  for (const argument of all) {
    const others = all.filter((other) => other !== argument && other.isOptional).flatMap(tokensOf);
    for (const option of new Set(tokensOf(argument)))
      forms.push({ command, option }, ...others.map((without) => ({ command, option, without })));
  }
  // COMMAND DOCS does not say that ENTRIESREAD came with 7.0.
  return forms.filter(({ option }) => command.version !== '6.2' || option !== 'ENTRIESREAD');
}

function tokensOf({ token, parts }: ArgumentDoc): string[] {
  return [...(token ? [token] : []), ...parts.flatMap(tokensOf)];
}

/** Zero and negative numbers mean that nothing was found or changed, and so does a scan that has only its cursor. */
function hasData({ type, value }: TypedReply): boolean {
  if (Array.isArray(value)) return value.some(hasData);
  if (type === ':') return Number(value) > 0;
  return type !== '-' && value !== null && !['', '0', 'QUEUED'].includes(String(value));
}
