/** `npm run catalogue:generate` */
import { readFileSync, writeFileSync } from 'node:fs';
import { cataloguePage, PAGE } from './page.js';
import { STRICT_PAGE, withStrictTable } from './strict-table.js';

writeFileSync(PAGE, cataloguePage());
writeFileSync(STRICT_PAGE, withStrictTable(readFileSync(STRICT_PAGE, 'utf8')));
