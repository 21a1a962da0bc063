import { CONNECTIONS } from './connections.js';
import { RACES } from './races.js';
import { REPEATS } from './repeats.js';

export const PROGRAMS = [...REPEATS, ...RACES, ...CONNECTIONS];
