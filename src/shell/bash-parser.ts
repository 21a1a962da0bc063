/** Wraps the unbash parser. It is built as a separate file, which is loaded on first use. */
import { forEachChild, type ParsedScript, parse, type SyntaxNode } from 'unbash';

export function parseBash(text: string): ParsedScript {
  return parse(text);
}

export function childrenOf(node: SyntaxNode): SyntaxNode[] {
  const children: SyntaxNode[] = [];
  forEachChild(node, (child) => children.push(child));
  return children;
}
