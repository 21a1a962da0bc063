/** The variables that tell the command of `--exec` where its servers are. */
import { describeValue, didYouMean } from '../base/arguments.js';
import { CommandLineError } from './command-line-error.js';

const PLACEHOLDERS = ['url', 'host', 'port', 'nodes', 'sentinels', 'control', 'caFile'] as const;
const PLACEHOLDER = /\{(\w+)\}/g;

export type Placeholders = Readonly<Record<(typeof PLACEHOLDERS)[number], string>>;

export interface VariableTemplate {
  readonly name: string;
  readonly template: string;
}

/** @param given `NAME` or `NAME=template`, the value of `--env`. */
export function parseEnvFlag(given: string): VariableTemplate {
  const [, name, template = '{url}'] = /^([a-z_][\w.-]*)(?:=(.*))?$/is.exec(given) ?? [];
  // The value is not shown, because it may contain a password.
  if (name === undefined)
    throw new CommandLineError('--env takes NAME or NAME=template, such as CACHE_URL or CACHE_PORT={port}');
  const known = PLACEHOLDERS.map((placeholder) => `{${placeholder}}`);
  const unknown = template.match(PLACEHOLDER)?.find((placeholder) => !known.includes(placeholder));
  if (unknown !== undefined)
    throw new CommandLineError(
      `--env ${name} has the unknown placeholder ${describeValue(unknown)}; there are ${known.join(', ')}${didYouMean(unknown, known)}`,
    );
  return { name, template };
}

export interface ServerVariables {
  /** REDIS_URL and the other variables that every server gets. */
  readonly standard: NodeJS.ProcessEnv;
  readonly own: readonly VariableTemplate[];
  /** Only `own` needs them. */
  readonly placeholders?: Placeholders;
}

/** The first server has the standard names. Of several servers, each also has them with its number. `--env` overrides both. */
export function mergeServerVariables(servers: readonly ServerVariables[]): NodeJS.ProcessEnv {
  const numbered = servers.flatMap(({ standard }, index) =>
    Object.entries(standard).map(([name, value]) => [`${name}_${index + 1}`, value]),
  );
  const own = servers.flatMap(({ own, placeholders }) =>
    own.map(({ name, template }) => [
      name,
      template.replace(
        PLACEHOLDER,
        (_, placeholder: keyof Placeholders) => placeholders?.[placeholder] ?? '',
      ),
    ]),
  );
  return {
    ...servers[0]?.standard,
    ...Object.fromEntries([...(servers.length > 1 ? numbered : []), ...own]),
  };
}
