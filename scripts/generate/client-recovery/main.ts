/** `npm run clients:generate` */
import { readFileSync, writeFileSync } from 'node:fs';
import { CLIENTS_PAGE } from './clients.js';
import { withRecoveryTable } from './table.js';

writeFileSync(CLIENTS_PAGE, await withRecoveryTable(readFileSync(CLIENTS_PAGE, 'utf8')));
