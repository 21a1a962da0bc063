/** Reads the text of a Compose project's files, and the YAML documents in it. */

import { readFileSync } from 'node:fs';
import { Document, parseAllDocuments, YAMLSeq } from 'yaml';
import { escapeControlCharacters, isPlainObject } from '../../../base/arguments.js';
import { decodeText } from '../../../base/text.js';
import { strerror } from '../../../server/io/strerror.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import { type Fields, takeMergeTags, type YamlPath } from './merge.js';
import { stringifyScalars } from './scalars.js';

export interface ComposeDocument {
  readonly path: string;
  readonly content: Fields;
  /** The key paths at which the document has a `!reset` or `!override` tag. */
  readonly tagged: readonly YamlPath[];
}

/** @throws UnsupportedContainer */
export function readTextFile(file: string): string {
  try {
    return decodeText(readFileSync(file));
  } catch (cause) {
    const name = escapeControlCharacters(file);
    throw new UnsupportedContainer(`${name} cannot be read: ${strerror(cause)}`, { cause });
  }
}

/**
 * Returns the documents of a file, of which each overrides those before it. A file of comments has none.
 * @throws UnsupportedContainer
 */
export function readDocuments(path: string): ComposeDocument[] {
  const text = readTextFile(path).replace(/\r\n?/g, '\n');
  const refuse = (problem: string): never => {
    const invisible = text.includes('\u00A0')
      ? '. It has a no-break space, which YAML does not take as a space'
      : '';
    // Only the first line of the YAML error is kept, because the rest quotes source that may contain a
    // password.
    const line = problem.replace(/:?\n.*/s, '');
    throw new UnsupportedContainer(`it is not valid YAML: ${escapeControlCharacters(line)}${invisible}`);
  };
  const options = { schema: 'failsafe', customTags: ['null' as const], merge: true };
  // The documents become the items of one list, because in Compose an anchor lasts until the end of its file.
  const list = new YAMLSeq();
  for (const { errors, contents } of parseAllDocuments(text, options)) {
    if (errors[0] !== undefined) refuse(errors[0].message);
    list.items.push(contents);
  }
  const whole = new Document(list, options);
  const tagged = takeMergeTags(whole, list.items);
  stringifyScalars(whole);
  let contents: unknown[] = [];
  try {
    contents = whole.toJS({ maxAliasCount: 10_000 });
  } catch (error) {
    refuse((error as Error).message);
  }
  return contents.map((content, index) => {
    if (!isPlainObject(content)) throw new UnsupportedContainer('it has no services');
    return { path, content, tagged: tagged[index] ?? [] };
  });
}
