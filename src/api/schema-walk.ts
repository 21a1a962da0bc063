/** Walks a value along its schema. */
import type * as v from 'valibot';
import { isPlainObject } from '../base/arguments.js';
import { type FieldSchemas, metadataOf, type Schema, type ValueKind } from './schema.js';

/** The fields in which valibot's schemas keep their parts. */
export interface SchemaNode extends v.GenericSchema {
  readonly wrapped?: Schema;
  readonly entries?: FieldSchemas;
  readonly item?: Schema;
  readonly options?: readonly unknown[];
}

export function isOptional({ type }: Schema): boolean {
  return type === 'optional' || type === 'nullish';
}

/** The alternatives that a schema accepts, apart from null and undefined. */
export function alternativesOf(schema: SchemaNode): readonly SchemaNode[] {
  if (schema.wrapped !== undefined) return alternativesOf(schema.wrapped);
  return schema.type === 'union' ? (schema.options as readonly Schema[]).flatMap(alternativesOf) : [schema];
}

/** The strings of an enumeration; none for other schemas. */
export function enumValuesOf(schema: Schema): readonly string[] {
  return alternativesOf(schema).flatMap(({ type, options }) =>
    type === 'picklist' ? (options as string[]) : [],
  );
}

/** Whether it describes only values that cannot leave the process. */
export function isInProcessOnly(schema: Schema): boolean {
  return alternativesOf(schema).every((form) => {
    const { kind } = metadataOf(form);
    if (kind === 'function' || kind === 'timers') return true;
    return Object.values(form.entries ?? {}).some((entry) => !isOptional(entry) && isInProcessOnly(entry));
  });
}

/** The alternative that a value is meant as, even if it is invalid. Objects are told apart by their first field. */
export function alternativeFor(schema: Schema, value: unknown): SchemaNode | undefined {
  const forms = alternativesOf(schema);
  if (forms.length === 1) return forms[0];
  if (Array.isArray(value)) return forms.find(({ item }) => item !== undefined);
  const objects = forms.filter(({ entries }) => entries !== undefined);
  if (objects.length === 0 || !isPlainObject(value))
    return forms.find(({ item, entries }) => item === undefined && entries === undefined);
  if (objects.length === 1) return objects[0];
  const present = objects.filter((form) => value[firstField(form)[0]] !== undefined);
  if (present.length === 1) return present[0];
  if (new Set(present.map((form) => firstField(form)[0])).size > 1) return undefined;
  return present.find((form) => {
    const [name, field] = firstField(form);
    return enumValuesOf(field).includes(value[name] as string);
  });
}

export function firstField({ entries = {} }: SchemaNode): [name: string, schema: Schema] {
  return Object.entries(entries)[0] as [string, Schema];
}

export function joinFieldPath(path: string, name: string): string {
  return path === '' ? name : `${path}.${name}`;
}

/** Copies a value, replacing each part that has a kind. Parts that do not fit the schema stay as they are. */
export function mapValuesByKind(
  schema: Schema,
  value: unknown,
  replace: (kind: ValueKind, value: unknown, path: string) => unknown,
  path = '',
): unknown {
  const form = value === undefined || value === null ? undefined : alternativeFor(schema, value);
  if (form === undefined) return value;
  const { kind } = metadataOf(form);
  if (kind !== undefined) return replace(kind, value, path);
  const { item, entries } = form;
  if (item !== undefined && Array.isArray(value))
    return value.map((one) => mapValuesByKind(item, one, replace, path));
  if (entries === undefined || !isPlainObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [
      name,
      Object.hasOwn(entries, name)
        ? mapValuesByKind(entries[name] as Schema, field, replace, joinFieldPath(path, name))
        : field,
    ]),
  );
}
