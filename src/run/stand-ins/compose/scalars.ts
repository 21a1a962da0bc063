/** Compose reads a value without quotes as a number or a boolean if it can, and passes it on in Go's spelling: 0123 becomes 83. */
import { type Document, isPair, visit } from 'yaml';

const INTEGER = /^([-+]?)(0x[\da-f]+|0o?[0-7]+|0b[01]+|[1-9]\d*)$/i;
const FLOAT = /^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i;

/**
 * Rewrites unquoted numbers and booleans as the strings that Compose passes on. In a command list they become
 * numbers, so that they are rejected as in Compose.
 */
export function stringifyScalars(document: Document): void {
  visit(document, {
    Scalar(key, node, path) {
      if (key === 'key' || node.type !== 'PLAIN' || node.tag !== undefined) return;
      const text = respelled(String(node.value));
      const field = path.at(-2);
      const isWord =
        typeof key === 'number' && isPair(field) && /^(command|entrypoint)$/.test(String(field.key));
      if (text !== null) node.value = isWord ? Number(text) : text;
    },
  });
}

/** Returns Go's spelling of a number or boolean, or null for any other text. */
function respelled(text: string): string | null {
  if (/^([tT]rue|TRUE|[fF]alse|FALSE)$/.test(text)) return text.toLowerCase();
  const plain = text.replace(/(?!^)_/g, '');
  const [, sign, digits] = INTEGER.exec(plain) ?? [];
  const integer = digits === undefined ? null : BigInt(digits.replace(/^0(?=\d)/, '0o'));
  if (integer !== null && integer < 2n ** 64n) return String(sign === '-' ? -integer : integer);
  const number = Number(plain);
  if (!FLOAT.test(plain) || !Number.isFinite(number)) return null;
  const isShort = number === 0 || (Math.abs(number) >= 1e-4 && Math.abs(number) < 1e6);
  return isShort ? String(number) : number.toExponential().replace(/(?<=e[-+])\d$/, '0$&');
}
