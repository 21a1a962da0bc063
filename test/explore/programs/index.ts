import { CONNECTION_PROGRAMS } from './connections.js';
import { RACE_PROGRAMS } from './races.js';
import { RETRY_PROGRAMS } from './repeats.js';

export const PROGRAMS = [...RETRY_PROGRAMS, ...RACE_PROGRAMS, ...CONNECTION_PROGRAMS];
