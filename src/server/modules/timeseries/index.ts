/** Collects the commands and the type of Redis 8's time series module. */
import type { ModuleCode } from '../../commands/redis-module.js';
import { TIME_SERIES_ARGUMENTS } from './argument-docs.js';
import { labelCommands } from './label-commands.js';
import { seriesReadCommands } from './read-commands.js';
import { ruleCommands } from './rule-commands.js';
import { seriesType } from './series.js';
import { seriesWriteCommands } from './write-commands.js';

export function loadTimeSeries(): ModuleCode {
  return {
    commands: [...seriesWriteCommands, ...ruleCommands, ...seriesReadCommands, ...labelCommands],
    types: [seriesType],
    argumentDocs: TIME_SERIES_ARGUMENTS,
  };
}
