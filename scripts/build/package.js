/** Builds dist/: the code, the Lua interpreter, the web pages, the licence notices and the declarations. */
import { explainFailedBuild } from './dependencies.js';

await import('./parts.js').then(({ writePackage }) => writePackage()).catch(explainFailedBuild);
