/** Without a seed, fast-check draws a new one for each property. */
import fc from 'fast-check';
import { SEED } from './seed.js';

fc.configureGlobal({ seed: SEED });
