/** `npm run catalogue:generate` */
import { writeFileSync } from 'node:fs';
import { cataloguePage, PAGE } from './page.js';

writeFileSync(PAGE, cataloguePage());
