/** Turns sections of INFO into text, with the fields that the node's release adds. */
import type { RedisVersion } from '../../../releases/releases.js';
import type { CommandContext } from '../../context.js';
import { withReleaseFields } from './release-fields.js';
import type { InfoField, InfoFieldTable, InfoLines, InfoSection, InfoSource } from './section.js';

/** The lines of a section, without its title. */
export type SectionRenderer = (context: CommandContext) => string;

/** A text template. `values` go between the `texts`, so `texts` has one more item. */
interface Template<Source> {
  readonly texts: readonly string[];
  readonly values: readonly ((source: Source) => string | number)[];
}

export function rendererOfLines(section: InfoSection): SectionRenderer {
  return (context) => {
    let text = '';
    for (const line of withReleaseFields(section(context), context.node.version)) {
      const value = line[1];
      text += `${line[0]}:${typeof value === 'function' ? value(context) : value}\r\n`;
    }
    return text;
  };
}

/** @param sourceOf calculates what several fields share. */
export function rendererOfTable<Source extends InfoSource>(
  table: InfoFieldTable<Source>,
  sourceOf: (context: CommandContext) => Source,
): SectionRenderer {
  const templates = new Map<RedisVersion, Template<Source>>();
  return (context) => {
    const { version } = context.node;
    let template = templates.get(version);
    if (template === undefined) {
      template = templateOf(withReleaseFields(table(version), version));
      templates.set(version, template);
    }
    const { texts, values } = template;
    const source = sourceOf(context);
    let text = texts[0] as string;
    for (let index = 0; index < values.length; index++) text += values[index]!(source) + texts[index + 1]!;
    return text;
  };
}

function templateOf<Source>(fields: readonly InfoField<Source>[]): Template<Source> {
  const texts: string[] = [];
  const values: ((source: Source) => string | number)[] = [];
  let pending: (string | number)[] = [];
  const addGap = (value: (source: Source) => string | number): void => {
    texts.push(pending.join(''));
    values.push(value);
    pending = [];
  };
  for (const field of fields) {
    if (typeof field === 'function') {
      addGap((source) => textOf(field(source)));
      continue;
    }
    const [name, value] = field;
    pending.push(name, ':');
    if (typeof value === 'function') addGap(value);
    else pending.push(value);
    pending.push('\r\n');
  }
  return { texts: [...texts, pending.join('')], values };
}

function textOf(lines: InfoLines): string {
  let text = '';
  for (const line of lines) text += `${line[0]}:${line[1]}\r\n`;
  return text;
}
