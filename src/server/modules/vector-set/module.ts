/** Declares the vector set module, which is built into Redis 8. */
import type { RedisModule } from '../../commands/redis-module.js';
import { loadVectorSets } from './index.js';

export const vectorSetModule: RedisModule = {
  name: 'vectorset',
  version: 1,
  path: '',
  options: 'handle-io-errors|handle-repl-async-load',
  aclCategories: [],
  commandNames: 'vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim',
  typeNames: ['vectorset'],
  load: () => loadVectorSets(),
};
