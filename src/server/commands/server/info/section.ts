/** The types of INFO sections and fields. https://redis.io/docs/latest/commands/info/ */
import type { RedisVersion } from '../../../releases/releases.js';
import type { CommandContext } from '../../context.js';

/** The lines of a section, in order. A name may occur twice. */
export type InfoLines = readonly (readonly [name: string, value: string | number])[];

/** A section whose lines depend on the state of the node. */
export type InfoSection = (context: CommandContext) => InfoLines;

/** What the value of a field is read from. */
export type InfoSource = Pick<CommandContext, 'node' | 'nowMs'>;

type FieldValue<Source> = string | number | ((source: Source) => string | number);

/** One INFO line, or a function that returns conditional lines. */
export type InfoField<Source = InfoSource> =
  | readonly [name: string, value: FieldValue<Source>]
  | ((source: Source) => InfoLines);

/** A section with a fixed list of fields. Its constant text is built once per release. */
export type InfoFieldTable<Source = InfoSource> = (version: RedisVersion) => readonly InfoField<Source>[];

const UNITS = ['K', 'M', 'G', 'T', 'P'];

/** Formats bytes like `967.13K` or `12B` (bytesToHuman in server.c). */
export function humanBytes(bytes: number): string {
  if (bytes < 1024) return `${bytes}B`;
  let amount = bytes / 1024;
  let unit = 0;
  while (amount >= 1024 && unit < UNITS.length - 1) {
    amount /= 1024;
    unit++;
  }
  return `${amount.toFixed(2)}${UNITS[unit]}`;
}
