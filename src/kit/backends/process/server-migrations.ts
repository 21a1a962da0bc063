/** The atomic slot migrations that a real server reports. */
import type { MigrationStatus } from '../../../server/cluster/slot-migration/pause-points.js';
import { migrationFamilyOf } from '../../../server/cluster/slots/slot-migrations.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import { type CommandConnection, mapOfReply } from './server-commands.js';

export interface ListedMigration extends MigrationStatus {
  hasSlot(slot: number): boolean;
}

const LIST = { valkey: ['GETSLOTMIGRATIONS'], redis: ['MIGRATION', 'STATUS', 'ALL'] };
const SUCCEEDED = ['success', 'completed'];
/** The final states of an unsuccessful migration. For Redis, `failed` is not final, because it retries. */
const ABANDONED = { valkey: ['failed', 'cancelled'], redis: ['canceled'] };

/** Lists the server's atomic slot migrations, the latest first. */
export async function listMigrations(
  server: CommandConnection,
  version: RedisVersion,
): Promise<ListedMigration[]> {
  const family = migrationFamilyOf(version);
  if (family === null) return [];
  const reply = await server.run('CLUSTER', ...LIST[family]);
  return (Array.isArray(reply) ? reply : []).map(mapOfReply).map((fields) => {
    const state = fields.get('state') ?? '';
    const hasMoved = SUCCEEDED.includes(state);
    const ranges = [
      ...(fields.get('slot_ranges') ?? fields.get('slots') ?? '').matchAll(/(\d+)(?:-(\d+))?/g),
    ];
    return {
      state,
      hasMoved,
      isFinished: hasMoved || ABANDONED[family].includes(state),
      reason: fields.get('message') ?? fields.get('last_error') ?? '',
      hasSlot: (slot) =>
        ranges.some(([, first, last = first]) => Number(first) <= slot && slot <= Number(last)),
    };
  });
}
