/** Declares the time series module: its name, version, directives, commands and type. */
import type { RedisModule } from '../../commands/redis-module.js';
import { TIME_SERIES_DIRECTIVES } from './directives.js';
import { loadTimeSeries } from './index.js';

export const timeSeriesModule: RedisModule = {
  name: 'timeseries',
  version: 80800,
  path: '',
  options: 'handle-io-errors',
  aclCategories: ['timeseries'],
  directives: TIME_SERIES_DIRECTIVES,
  commandNames:
    'ts.create ts.alter ts.add ts.madd ts.incrby ts.decrby ts.del ts.createrule ts.deleterule ts.get ts.mget ts.range ts.revrange ts.mrange ts.mrevrange ts.info ts.queryindex timeseries.refreshcluster timeseries.shardquery',
  typeNames: ['TSDB-TYPE'],
  load: () => loadTimeSeries(),
};
