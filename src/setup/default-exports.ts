/** Finds a setup file that calls setUpTests() in its default export. Jest calls only a function that is `module.exports` itself. */
import { jestTestPath } from '../runners/jest-state.js';
import { readCodeWithoutComments } from '../runners/main-file.js';

const DEFAULT_EXPORT =
  /\bexport\s+default\s+[\w$(]|\bexport\s*\{[^}]*\bdefault\s*[,}]|\bexports\.default\s*=/;
/** Forms that Jest runs, and that may leave out the call on purpose. */
const WORKING_FORM =
  /\bmodule\.exports\s*=(?!\s*__toCommonJS)|\bexport\s*=|^(if \(.*\) )?await setUpTests\b/m;

/** @param loaded a module of this package in Jest's registry. */
export function fileWithUncalledExport(loaded: NodeJS.Module): string | undefined {
  const importers = new Set([loaded]);
  for (const { parent } of importers) if (parent) importers.add(parent);
  const files = [...importers].slice(1).map(({ filename }) => filename);
  const setupFile = files.at(-1);
  if (setupFile === undefined || setupFile === jestTestPath()) return undefined;
  const code = readCodeWithoutComments(setupFile);
  if (!DEFAULT_EXPORT.test(code) || WORKING_FORM.test(code)) return undefined;
  return files.some((file) => /\bsetUpTests\b/.test(readCodeWithoutComments(file))) ? setupFile : undefined;
}
