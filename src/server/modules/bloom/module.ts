/** Declares the module for Bloom and cuckoo filters, count-min sketches, Top-K and t-digests. */
import type { RedisModule } from '../../commands/redis-module.js';
import { BLOOM_DIRECTIVES } from './directives.js';
import { loadBloom } from './index.js';

export const bloomModule: RedisModule = {
  name: 'bf',
  version: 80800,
  path: '',
  options: 'handle-io-errors',
  aclCategories: ['bloom', 'cuckoo', 'cms', 'topk', 'tdigest'],
  directives: BLOOM_DIRECTIVES,
  commandNames:
    'bf.reserve bf.add bf.madd bf.insert bf.exists bf.mexists bf.card bf.info bf.debug bf.scandump bf.loadchunk cms.initbydim cms.initbyprob cms.incrby cms.query cms.merge cms.info cf.reserve cf.add cf.addnx cf.insert cf.insertnx cf.exists cf.mexists cf.count cf.del cf.compact cf.info cf.debug cf.scandump cf.loadchunk tdigest.create tdigest.add tdigest.reset tdigest.merge tdigest.min tdigest.max tdigest.quantile tdigest.cdf tdigest.rank tdigest.revrank tdigest.byrank tdigest.byrevrank tdigest.trimmed_mean tdigest.info topk.reserve topk.add topk.incrby topk.query topk.count topk.list topk.info',
  typeNames: ['MBbloom--', 'MBbloomCF', 'CMSk-TYPE', 'TopK-TYPE', 'TDIS-TYPE'],
  load: () => loadBloom(),
};
