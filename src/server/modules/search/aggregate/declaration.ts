/** The declaration type and argument check shared by the functions of APPLY and FILTER expressions. */
import type { ByteString } from '../../../resp/byte-string.js';
import { badArguments } from '../errors.js';
import type { SearchValue } from '../values.js';

type Run = (...values: SearchValue[]) => SearchValue;
export type FunctionDeclaration = readonly [minArguments: number, maxArguments: number, run: Run];

export function requireStringArgument(name: string, value: SearchValue | undefined): ByteString {
  return typeof value === 'string'
    ? value
    : badArguments(`Invalid type for an argument of function '${name}': expected a string`);
}
