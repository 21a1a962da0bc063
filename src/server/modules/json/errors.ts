/** The errors of the JSON commands, worded as Redis words them. Several have no error code. */

/** An error of the JSON module. Unless a command catches it, the message becomes the reply. */
export class JsonError extends Error {}

export const WRONG_KEY_TYPE = 'Existing key has wrong Redis type';
export const NO_KEY = "ERR could not perform this operation on a key that doesn't exist";
export const NO_PATH = 'ERR Path does not exist';
export const NO_ARRAY = `${NO_PATH} or not an array`;
export const NO_OBJECT = `${NO_PATH} or not an object`;
export const NOT_AT_ROOT = 'ERR new objects must be created at the root';
export const BAD_OBJECT_TYPE = 'ERR bad object type';
export const JSON_SYNTAX_ERROR = 'ERR syntax error';

export const wrongPathType = (expected: string): string =>
  `WRONGTYPE wrong type of path value - expected ${expected}`;

export function throwJsonError(message: string): never {
  throw new JsonError(message);
}
