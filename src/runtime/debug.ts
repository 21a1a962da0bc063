import { debuglog } from 'node:util';

/** Prints to stderr with NODE_DEBUG=redis-test-cluster. Give it the text of users as an argument, never in the format. */
export const debugTrace = debuglog('redis-test-cluster');
