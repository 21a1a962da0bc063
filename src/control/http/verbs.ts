/**
 * The verbs of the HTTP API and of the command line: the methods of shared clusters by their last names. Where two share
 * one, what the call is about tells them apart: `pause` stops time, and with `node` that node.
 */

import { checkOptions, invalid } from '../../base/arguments.js';
import { pictureOf, viewOf } from '../../report/picture.js';
import { changesOf } from '../../report/picture-changes.js';
import { type Method, reads } from '../rpc/method.js';
import { METHODS } from '../rpc/methods.js';
import { COUNT, NODE } from '../rpc/schemas.js';

/** The parameter that says what a method is about; null: the cluster. */
export type Subject = 'node' | 'handle' | 'number' | null;

export interface VerbMethod {
  readonly subject: Subject;
  readonly method: Method;
}

const SUBJECTS: Readonly<Record<string, Subject>> = {
  node: 'node',
  fault: 'handle',
  move: 'handle',
  message: 'number',
};

/** For who has no copy of the cluster. */
const LOOKS: ReadonlyMap<string, Method> = new Map([
  [
    'picture',
    reads(
      'All that can be seen at this moment: nodes, views, links, clients, faults, messages in flight.',
      {},
      (context) => pictureOf(context.cluster, context.handles),
    ),
  ],
  [
    'pictureChanges',
    reads(
      'What changed in the picture since the one with the number `since`; without it, all.',
      { 'since?': COUNT },
      async ({ cluster, handles }, { since = 0 }) =>
        changesOf(cluster, await pictureOf(cluster, handles), since),
    ),
  ],
  [
    'view',
    reads('How one node sees each of the others.', { of: NODE }, ({ cluster }, { of }) =>
      viewOf(cluster, of),
    ),
  ],
]);

/** By verb, the method of the cluster first. */
export const VERBS: ReadonlyMap<string, readonly VerbMethod[]> = verbsOf(new Map([...METHODS, ...LOOKS]));

function verbsOf(methods: ReadonlyMap<string, Method>): ReadonlyMap<string, readonly VerbMethod[]> {
  const verbs = new Map<string, VerbMethod[]>();
  for (const [name, method] of methods) {
    if (method.isForCopies) continue;
    const [group, verb = name] = name.split('.');
    const subject = verb === name ? null : (SUBJECTS[group ?? ''] ?? null);
    verbs.set(verb, [...(verbs.get(verb) ?? []), { subject, method }]);
  }
  return verbs;
}

/** @throws RedisTestClusterError INVALID_ARGUMENT for unknown or missing parameters. */
export function methodFor(verb: string, among: readonly VerbMethod[], params: object): Method {
  const found =
    among.find(({ subject }) => subject !== null && subject in params) ??
    among.find(({ subject }) => subject === null) ??
    among[0];
  if (found === undefined) return invalid(verb, 'there is no such verb');
  const { takes } = found.method;
  const names = Object.keys(takes);
  checkOptions(
    verb,
    params,
    names.map((name) => name.replace('?', '')),
  );
  const missing = names.find((name) => !name.endsWith('?') && !(name in params));
  if (missing !== undefined) invalid(verb, `needs ${missing}${aboutOf(takes[missing]?.description)}`);
  return found.method;
}

function aboutOf(description: string | undefined): string {
  return description === undefined || description === '' ? '' : `: ${description}`;
}
