/** The public readSnapshot(), which loads the rest of this folder at its first call. */
import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';

/**
 * Turns RDB files into a snapshot for `restore()` or `betweenTests`. The files can come from any release up
 * to Redis 8.8 and Valkey 9.1, and the snapshot fits any topology.
 *
 * TTLs count from the second in which each file was written, or from now if the file lacks that time. Every
 * master gets the function libraries and search indexes of all files. A real server's search indexes are left
 * out with a warning, and its time series are refused.
 *
 * Together, the files can have 32 MB. RDB files can hold 1,000,000 keys, and their compressed values can
 * expand to 256 MB.
 * @param files paths, file URLs or bytes: one RDB file per shard, or the JSON of one snapshot.
 * @throws RedisTestClusterError INVALID_ARGUMENT if a file is unreadable, damaged, too large or of another
 * kind, or has data of an unknown module; if two files have the same key, or differ in a library or an index.
 * @example
 * await cluster.restore(await readSnapshot('shard-1.rdb', 'shard-2.rdb'));
 */
export async function readSnapshot(
  ...files: readonly (string | URL | Uint8Array)[]
): Promise<ClusterSnapshot> {
  return await (await import('./snapshot-of-files.js')).snapshotOfFiles(files);
}
