/** Collects the commands and types of Redis 8's probabilistic data structures. */
import type { ModuleCode } from '../../commands/redis-module.js';
import { BLOOM_ARGUMENTS } from './argument-docs.js';
import { bloomCommands } from './bloom-commands.js';
import { bloomType } from './bloom-filter.js';
import { sketchCommands, sketchType } from './count-min-sketch.js';
import { cuckooCommands } from './cuckoo-commands.js';
import { cuckooType } from './cuckoo-filter.js';
import { tDigestType } from './t-digest.js';
import { tDigestCommands } from './t-digest-commands.js';
import { topKCommands, topKType } from './top-k.js';

export function loadBloom(): ModuleCode {
  return {
    commands: [...bloomCommands, ...cuckooCommands, ...sketchCommands, ...topKCommands, ...tDigestCommands],
    types: [bloomType, cuckooType, sketchType, topKType, tDigestType],
    argumentDocs: BLOOM_ARGUMENTS,
  };
}
