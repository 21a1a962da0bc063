// What a configuration directive is: how its value is read, printed and written back to a file.
// https://redis.io/docs/latest/operate/oss_and_stack/management/config/
import type { RedisVersion } from '../releases/releases.js';
import type { ReleasePredicate, Since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';

export interface DirectiveOptions {
  /** An alternative name, usually the older one with "slave" or "ziplist". */
  readonly alias?: string;
  /** The release that introduced the main name. Earlier ones know only the alias. */
  readonly nameSince?: Since;
  /** A new name, and the release that introduced it. The older names stay as aliases. */
  readonly renamed?: { readonly to: string; readonly since: Since };
  /** CONFIG SET refuses this directive. */
  readonly immutable?: true;
  /** CONFIG GET finds this directive only by its exact name, in all or some releases. */
  readonly hidden?: true | ReleasePredicate;
  /** The value is a secret, which the slow log shows as `(redacted)`. */
  readonly sensitive?: true;
  /** CONFIG SET refuses this directive while the dataset is loading. */
  readonly denyLoading?: true;
  /** Changing the directive with CONFIG SET requires enable-protected-configs. */
  readonly protected?: true;
  /** Setting the same value again counts as a change, as for files that may have new content. */
  readonly volatile?: true;
  /** Whether the directive takes any number of arguments. */
  readonly multiArgument?: true;
  /** The first release that knows the directive, if after 6.2. */
  readonly since?: Since;
  /** The first release that no longer knows the directive. */
  readonly until?: Since;
}

export interface ParseContext<T> {
  readonly version: RedisVersion;
  readonly previous: T;
  /** The current values of all directives. */
  readonly others: Readonly<Record<string, unknown>>;
  /** An earlier line of the same file set this directive already. */
  readonly repeatedInFile: boolean;
}

export interface AcceptedValue<T> {
  readonly value: T;
  /** The value as CONFIG GET prints it. It is exact even where `value` is rounded. */
  readonly text: ByteString;
}

export interface RefusedValue {
  /** The reason as Redis words it. */
  readonly refused: string;
}

/** A line for CONFIG REWRITE. With `force`, it is written even if the file lacks the directive. */
export interface RewrittenLine {
  readonly line: ByteString;
  readonly force: boolean;
}

export interface Directive<T> extends DirectiveOptions {
  readonly defaultValue: T;
  readonly variants?: readonly (readonly [where: ReleasePredicate, directive: Directive<T>])[];
  parse(args: readonly ByteString[], context: ParseContext<T>): AcceptedValue<T> | RefusedValue;
  print(value: T): ByteString;
  /** Why CONFIG SET refuses this value, given the value at startup; null if it is allowed. */
  refusesLater?(value: T, atStart: T): string | null;
  /** The lines for CONFIG REWRITE. An empty list removes the existing ones. `text` is what CONFIG GET prints. */
  rewrite(name: string, value: T, text: ByteString): readonly RewrittenLine[];
}

/** A directive whose default, limits or choices differ between releases. The first matching variant wins. */
export function withReleaseVariants<T>(
  usual: Directive<T>,
  ...variants: NonNullable<Directive<T>['variants']>
): Directive<T> {
  return { ...usual, variants };
}

export type ValueOf<D> = D extends Directive<infer T> ? T : never;

/** Keeps the literal names of `directives` as its type. */
export function directiveTable<const D extends Readonly<Record<string, Directive<unknown>>>>(
  directives: D,
): D {
  return directives;
}
