// @ts-nocheck: it runs in a project that has the installed package.
/** Compares the functions and getters of Node.js with those at the load of this file. catalogue.json has what may differ. */
const assert = require('node:assert/strict');
const { builtinModules } = require('node:module');
const catalogue = require('./catalogue.json');

/**
 * These modules are skipped, because they warn when they are loaded, change the process, or hold the state of the
 * program.
 */
const SKIPPED =
  /^(_\w+|sys|punycode|wasi|repl|domain|trace_events|inspector.*|node:.*|std(in|out|err)|mainModule|cache|env|global(This)?|globalAgent|localStorage|sessionStorage|navigator|FileHandle|caller|arguments)$/;
const DEPTH = 3;
/** Jest replaces Error.prepareStackTrace for its source maps. */
const OF_RUNNER = 'prepareStackTrace';
/** The package keeps its state under new symbols, which replace nothing. docs/replaced.md lists them under single objects. */
const OWN_STATE = /^Symbol\(redis-test-cluster\./;

process.noDeprecation = true;
const roots = {
  ...Object.fromEntries(
    builtinModules.filter((name) => !SKIPPED.test(name)).map((name) => [name, require(name)]),
  ),
  cares_wrap: process.binding('cares_wrap'),
  tcp_wrap: process.binding('tcp_wrap'),
  spawn_sync: process.binding('spawn_sync'),
  fs_binding: process.binding('fs'),
  SubtleCrypto: Object.getPrototypeOf(require('node:crypto').subtle),
  nodeTiming: performance.nodeTiming,
};

const read = (owner, key) => {
  try {
    return owner[key];
  } catch {
    return undefined;
  }
};
const rootOf = (name) => roots[name] ?? globalThis[name];
const partsOf = (owner, key) => {
  const { value, get } = Object.getOwnPropertyDescriptor(owner, key) ?? {};
  return get ?? (typeof value === 'function' ? value : undefined);
};
const partsIn = (owner) => new Map(Reflect.ownKeys(owner).map((key) => [key, partsOf(owner, key)]));

/** The objects to watch, with a name for each. Reading a property also loads what Node.js loads lazily. */
const owners = new Map([[globalThis, 'globalThis']]);
let level = [
  ...Object.entries(roots),
  ...Object.getOwnPropertyNames(globalThis)
    .filter((name) => !SKIPPED.test(name))
    .map((name) => [name, read(globalThis, name)]),
];
for (let depth = 1; depth <= DEPTH; depth++)
  level = level.flatMap(([path, owner]) => {
    if (Object(owner) !== owner || owners.has(owner) || Array.isArray(owner)) return [];
    owners.set(owner, path);
    // The getters of a prototype need an instance, and some reject a promise without one.
    const keys = path.endsWith('prototype')
      ? []
      : Object.getOwnPropertyNames(owner).filter((key) => !SKIPPED.test(key));
    return keys.map((key) => [`${path}.${key}`, read(owner, key)]);
  });

const entries = catalogue.flatMap(({ targets, periods, only }) =>
  targets.flatMap((target) => {
    const path = target.split('.');
    const name = path.pop();
    const owner = path
      .slice(1)
      .reduce((parent, key) => parent?.[key], path.length === 0 ? globalThis : rootOf(path[0]));
    const names =
      name === '*' ? Object.getOwnPropertyNames(owner).filter((one) => one !== 'constructor') : [name];
    return names.map((key) => ({ target, owner, key, periods, isOptional: only !== undefined }));
  }),
);
const before = new Map([...owners.keys()].map((owner) => [owner, partsIn(owner)]));

const isChanged = (owner, key) => key !== OF_RUNNER && before.get(owner)?.get(key) !== partsOf(owner, key);
const changes = () =>
  [...before].flatMap(([owner, parts]) =>
    [...new Set([...parts.keys(), ...Reflect.ownKeys(owner)])]
      .filter((key) => isChanged(owner, key) && !OWN_STATE.test(String(key)))
      .map((key) => ({ owner, key })),
  );
const nameOf = ({ owner, key }) => `${owners.get(owner)}.${String(key)}`;

/** Returns the names of all that is replaced, whatever the catalogue says. */
exports.listReplaced = () => changes().map(nameOf);

/** Asserts that exactly the targets of these periods are replaced. */
exports.assertReplaced = (...periods) => {
  const allowed = entries.filter((entry) => entry.periods.some((period) => periods.includes(period)));
  const unlisted = changes()
    .filter(({ owner, key }) => !allowed.some((entry) => entry.owner === owner && entry.key === key))
    .map(nameOf);
  const unchanged = allowed.filter(
    ({ owner, key, isOptional }) => !isOptional && !(before.has(owner) && isChanged(owner, key)),
  );
  assert.deepEqual(
    { unlisted, unchanged: unchanged.map(({ target }) => target) },
    { unlisted: [], unchanged: [] },
  );
  process.stdout.write(`compared: ${periods.join(', ') || 'nothing'}\n`);
};
