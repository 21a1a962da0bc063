import type { TestNode } from '../../../../src/index.js';

export const OPTIONS = { version: '8.8', modules: ['json', 'search'], clock: 'manual' } as const;

/** Runs a command that is written as one line. Single quotes keep spaces. */
export function run(node: TestNode, line: string): Promise<unknown> {
  const [name = '', ...args] = [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
  return node.command(name, ...args);
}

/** The keys that a query finds, sorted. */
export async function keysOf(node: TestNode, query = '*', index = 'shop'): Promise<string[]> {
  const [, ...keys] = (await run(
    node,
    `FT.SEARCH ${index} '${query}' NOCONTENT LIMIT 0 1000 DIALECT 2`,
  )) as string[];
  return keys.sort();
}

/** The part of a schema with that many TEXT fields. */
export const textFields = (count: number): string =>
  Array.from({ length: count }, (_, at) => `t${at} TEXT`).join(' ');

/** A FLOAT32 vector. */
export const blob = (...values: number[]): Buffer => Buffer.from(Float32Array.from(values).buffer);
