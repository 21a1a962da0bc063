/** Declares the search module: its name, version, directives, commands and INFO sections. */
import type { RedisModule } from '../../commands/redis-module.js';
import { SEARCH_DIRECTIVES } from './directives.js';
import { countIndexes, loadSearch } from './index.js';

export const searchModule: RedisModule = {
  name: 'search',
  version: 80800,
  path: '/usr/local/lib/redis/modules/redisearch.so',
  options: 'handle-io-errors',
  aclCategories: ['search'],
  directives: SEARCH_DIRECTIVES,
  directivePrefix: 'search-',
  commandNames:
    'ft.create ft.alter ft.dropindex ft.aliasadd ft.aliasupdate ft.aliasdel ft.search ft.aggregate ft.info ft.tagvals ft._list ' +
    '_ft.create _ft.alter _ft.dropindex _ft.aliasadd _ft.aliasupdate _ft.aliasdel _ft.search _ft.aggregate _ft.info _ft.tagvals ' +
    '_ft._createifnx _ft._alterifnx _ft._dropindexifx _ft._aliasaddifnx _ft._aliasdelifx _ft._restoreifnx ' +
    'ft.hybrid ft.profile ft.explain ft.explaincli ft.cursor ft.sugadd ft.sugget ft.sugdel ft.suglen ft.spellcheck ft.dictadd ' +
    'ft.dictdel ft.dictdump ft.synupdate ft.syndump ft.config ft.add ft.del ft.get ft.mget ft.drop ' +
    'ft._createifnx ft._alterifnx ft._dropindexifx ft._dropifx ft._aliasaddifnx ft._aliasdelifx',
  typeNames: [],
  load: () => loadSearch(),
  infoSections: {
    search_version: () => [['search_version', '8.8.0']],
    search_indexes: ({ node }) => [['search_number_of_indexes', countIndexes(node)]],
  },
};
