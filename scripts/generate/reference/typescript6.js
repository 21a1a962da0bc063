/**
 * A module hook: typedoc needs the compiler's JavaScript API, which TypeScript 7 does not have. For the same reason package.json
 * overrides typedoc's peer dependency.
 * @type {import('node:module').ResolveHook}
 */
export const resolve = (specifier, context, next) =>
  next(specifier === 'typescript' ? '@typescript/typescript6' : specifier, context);
