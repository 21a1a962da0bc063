/** A step of the build: writes what the package ships for other languages. */
import { readFileSync, writeFileSync } from 'node:fs';
import { openApi } from '../../../src/kit/control/http/open-api.js';
import { writePythonClient } from './python.js';

const [dist = 'dist'] = process.argv.slice(2);
const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
writePythonClient(`${dist}/python`, version);
writeFileSync(`${dist}/openapi.json`, JSON.stringify(openApi(version)));
