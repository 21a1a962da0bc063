/**
 * Reads and writes objects by a name that a user chose. With plain `table[name]`, names such as `constructor`
 * and `__proto__` find the properties that every object inherits.
 */

/** The value that the table itself has under this name; undefined for any other name. */
export function ownValue<Value>(table: Readonly<Record<string, Value>>, name: string): Value | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/** Adds or replaces a property. An assignment to an inherited name, such as `__proto__`, could run a setter instead. */
export function setOwnValue<Value>(
  table: Record<string, Value | undefined>,
  name: string,
  value: Value,
): void {
  if (name in Object.prototype)
    Object.defineProperty(table, name, { value, enumerable: true, writable: true, configurable: true });
  else table[name] = value;
}
