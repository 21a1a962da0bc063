/**
 * The shared error texts, one file for each family; import from here. Those of arrays and modules are
 * separate. A new family is added with one `export *` line.
 */
export * from './acl.js';
export * from './bitmap.js';
export * from './cluster.js';
export * from './connection.js';
export * from './functions.js';
export * from './general.js';
export * from './generic.js';
export * from './geo.js';
export * from './hash.js';
export * from './hyperloglog.js';
export * from './list.js';
export * from './persistence.js';
export * from './protocol.js';
export * from './pubsub.js';
export * from './replication.js';
export * from './scripting.js';
export * from './server.js';
export * from './set.js';
export * from './slot-migration.js';
export * from './sorted-set.js';
export * from './stream.js';
export * from './string.js';
