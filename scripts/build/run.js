/** Runs a TypeScript program of this repository: `node scripts/build/run.js scripts/demo/failover.ts [argument...]`. */
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundle } from './bundle.js';

const [source = ''] = process.argv.splice(2, 1);
// Below .build as below the root, so that what the program looks for beside itself is found.
const program = join('.build', source.replace(/\.ts$/, '.js'));
await bundle(source, { file: program, codeSplitting: false });
process.argv[1] = resolve(program);
await import(pathToFileURL(program).href);
