/** `npm run methods:generate` */
import { writeFileSync } from 'node:fs';
import { methodsPage, PAGE } from './table.js';

writeFileSync(PAGE, methodsPage());
