/** The part of the shell language that the interpreter runs. */

import type { Command, Pipeline, Redirection, SyntaxNode, Word } from 'unbash';
import { show } from '../base/arguments.js';
import { childrenOf } from './bash-parser.js';
import { UnsupportedContainer } from './unsupported.js';

/**
 * Throws for unsupported syntax before a script runs, because its first command may start the server.
 * @returns all syntax nodes of the script, except words and their parts.
 */
export function checked(node: SyntaxNode): SyntaxNode[] {
  const [error] = (node.type === 'Script' && node.errors) || [];
  if (error !== undefined)
    throw new UnsupportedContainer(`its shell script has a syntax error (${error.message})`);
  if (node.type === 'Statement' && node.background) throw lacksSyntax('&');
  if (node.type === 'Pipeline' && node.operators.includes('|&')) throw lacksSyntax('|&');
  if (node.type === 'CaseItem' && node.terminator?.endsWith('&')) throw lacksSyntax(node.terminator);
  if ('descriptor' in node && !/^(&>>?|[12]?>(>|&[12])?|<<-?|<)$/.test(operatorOf(node)))
    throw lacksSyntax(operatorOf(node));
  return node.type === 'Word' ? [] : [node, ...childrenOf(node).flatMap(checked)];
}

/** Returns the full operator of a redirection, such as `>>` or `2>&1`. */
export function operatorOf(node: Redirection): string {
  const { descriptor } = node;
  const from = descriptor?.type === 'FileDescriptor' ? descriptor.value : (descriptor?.name ?? '');
  return `${from}${node.operator}${node.operator === '>&' ? node.target?.text : ''}`;
}

export function wordsOf({ name, args }: Command): Word[] {
  return [name ?? [], args].flat().filter((one) => one.type === 'Word');
}

export function isNegated({ prefixes }: Pipeline): boolean {
  return prefixes.filter(({ type }) => type === 'Negation').length % 2 === 1;
}

export function lacksSyntax(text: string): UnsupportedContainer {
  return new UnsupportedContainer(`its shell script uses ${show(text)}`);
}
