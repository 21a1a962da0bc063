/** The part of the shell language that the interpreter runs. */

import type { Command, Pipeline, Redirection, SyntaxNode, Word } from 'unbash';
import { describeValue } from '../base/arguments.js';
import { childrenOf } from './bash-parser.js';
import { UnsupportedContainer } from './unsupported.js';

/**
 * Throws for unsupported syntax before a script runs, because its first command may start the server.
 * @returns all syntax nodes of the script, except words and their parts.
 */
export function checkSupportedSyntax(node: SyntaxNode): SyntaxNode[] {
  const [error] = (node.type === 'Script' && node.errors) || [];
  if (error !== undefined)
    throw new UnsupportedContainer(`its shell script has a syntax error (${error.message})`);
  if (node.type === 'Statement' && node.background) throw unsupportedSyntaxError('&');
  if (node.type === 'Pipeline' && node.operators.includes('|&')) throw unsupportedSyntaxError('|&');
  if (node.type === 'CaseItem' && node.terminator?.endsWith('&'))
    throw unsupportedSyntaxError(node.terminator);
  if ('descriptor' in node && !/^(&>>?|[12]?>(>|&[12])?|<<-?|<)$/.test(redirectionOperatorOf(node)))
    throw unsupportedSyntaxError(redirectionOperatorOf(node));
  return node.type === 'Word' ? [] : [node, ...childrenOf(node).flatMap(checkSupportedSyntax)];
}

/** Returns the full operator of a redirection, such as `>>` or `2>&1`. */
export function redirectionOperatorOf(node: Redirection): string {
  const { descriptor } = node;
  const from = descriptor?.type === 'FileDescriptor' ? descriptor.value : (descriptor?.name ?? '');
  return `${from}${node.operator}${node.operator === '>&' ? node.target?.text : ''}`;
}

export function commandWordsOf({ name, args }: Command): Word[] {
  return [name ?? [], args].flat().filter((one) => one.type === 'Word');
}

export function isNegated({ prefixes }: Pipeline): boolean {
  return prefixes.filter(({ type }) => type === 'Negation').length % 2 === 1;
}

export function unsupportedSyntaxError(text: string): UnsupportedContainer {
  return new UnsupportedContainer(`its shell script uses ${describeValue(text)}`);
}
