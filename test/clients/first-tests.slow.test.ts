import { describeFirstTests } from './first-tests.js';

describeFirstTests('built-in');
