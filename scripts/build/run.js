/** Runs a TypeScript program of this repository: `node scripts/build/run.js scripts/demo/failover.ts [argument...]`. */
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundle } from './bundle.js';

const [source = ''] = process.argv.splice(2, 1);
// The bundle has the same path below .build as the source below the root, so that the program finds the files beside
// it.
const program = join('.build', source.replace(/\.ts$/, '.js'));
await bundle(source, { file: program, codeSplitting: false });
process.argv[1] = resolve(program);
await import(pathToFileURL(program).href);
