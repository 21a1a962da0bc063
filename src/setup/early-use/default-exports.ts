/** Finds a setup file that calls setUpTests() in its default export. Jest calls only a function that is `module.exports` itself. */
import { jestAdapter } from '../../runners/jest.js';
import { jestTestPath } from '../../runners/jest-state.js';
import { setupFilesOf } from './global-setups.js';
import { readCodeWithoutComments, sourcesMention } from './project-files.js';

const DEFAULT_EXPORT =
  /\bexport\s+default\s+[\w$(]|\bexport\s*\{[^}]*\bdefault\s*[,}]|\bexports\.default\s*=/;
/** Forms that Jest runs, and that may leave out the call on purpose. */
const WORKING_FORM =
  /\bmodule\.exports\s*=(?!\s*__toCommonJS)|\bexport\s*=|^(if \(.*\) )?await setUpTests\b/m;

/** @param loaded a module of this package in Jest's registry. */
export function fileWithUncalledExport(loaded: NodeJS.Module): string | undefined {
  const runner = jestAdapter.find?.(undefined, { beforeAll: [], beforeEach: [], afterAll: [] });
  // A preset or a computed path does not show in the configuration's text, and an ES module is nobody's parent.
  const importers = new Set([loaded]);
  for (const { parent } of importers) if (parent) importers.add(parent);
  const outermost = [...importers]
    .slice(1)
    .slice(-1)
    .map(({ filename }) => filename);
  return [...outermost, ...(typeof runner === 'object' ? setupFilesOf(runner) : [])].find((file) => {
    const code = file === jestTestPath() ? '' : readCodeWithoutComments(file);
    return DEFAULT_EXPORT.test(code) && !WORKING_FORM.test(code) && sourcesMention(file, /\bsetUpTests\b/);
  });
}
