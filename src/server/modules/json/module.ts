/** Declares the JSON module: its name, version, commands and type. */
import type { RedisModule } from '../../commands/redis-module.js';
import { loadJson } from './index.js';
import { JSON_TYPE } from './type-name.js';

export const jsonModule: RedisModule = {
  name: 'ReJSON',
  version: 80800,
  path: '/usr/local/lib/redis/modules/rejson.so',
  options: 'handle-io-errors|handle-repl-async-load',
  aclCategories: ['json'],
  commandNames:
    'json.arrappend json.arrindex json.arrinsert json.arrlen json.arrpop json.arrtrim json.clear json.debug json.del ' +
    'json.forget json.get json.merge json.mget json.mset json.numincrby json.nummultby json.numpowby json.objkeys ' +
    'json.objlen json.resp json.set json.strappend json.strlen json.toggle json.type',
  typeNames: [JSON_TYPE],
  load: () => loadJson(),
};
