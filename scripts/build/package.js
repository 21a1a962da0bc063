/** Builds dist/: the code, the Lua interpreter, the web pages, the licence notices and the declarations. */
import { writePackage } from './parts.js';

await writePackage();
