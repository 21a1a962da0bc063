/** Chooses Redis's or Valkey's atomic slot migration, which differ in commands, states and protocol. */
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { MigrationHost } from '../slot-migration/migration-host.js';
import { RedisMigrations } from '../slot-migration/redis-migrations.js';
import { ValkeyMigrations } from '../slot-migration/valkey-migrations.js';

export type SlotMigrations = ValkeyMigrations | RedisMigrations;

const isOfValkey = since({ valkey: '9.0.0' });
const isOfRedis = since({ redis: '8.4.0' });

/** Creates a node's slot migrations; null if its release has no atomic slot migration. */
export function createSlotMigrations(version: RedisVersion, host: MigrationHost): SlotMigrations | null {
  if (isOfValkey(version)) return new ValkeyMigrations(host);
  return isOfRedis(version) ? new RedisMigrations(host) : null;
}

/** Which kind of atomic slot migration a release has; null if it has none. */
export function migrationFamilyOf(version: RedisVersion): SlotMigrations['family'] | null {
  if (isOfValkey(version)) return 'valkey';
  return isOfRedis(version) ? 'redis' : null;
}
