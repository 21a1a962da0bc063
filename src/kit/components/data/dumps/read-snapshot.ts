/** The public readSnapshot(), which loads the rest of this folder at its first call. */
import type { ClusterSnapshot, ReadSnapshotOptions } from '../../../../api/types/snapshot.js';

/**
 * Turns some keys of RDB files into a snapshot. The other values are skipped, so the files can have 500 MB
 * together, and the other limits count only the selected keys. A selection that finds no key warns.
 * @param filesAndOptions the files, as in the other signature, and then the selection.
 * @example
 * await cluster.restore(await readSnapshot('backup.rdb.gz', { match: ['session:*', 'user:*'] }));
 */
export function readSnapshot(
  ...filesAndOptions: readonly [...files: (string | URL | Uint8Array)[], options: ReadSnapshotOptions]
): Promise<ClusterSnapshot>;
/**
 * Turns RDB files into a snapshot for `restore()` or `betweenTests`. The files can come from any release up
 * to Redis 8.8 and Valkey 9.1, and the snapshot fits any topology.
 *
 * TTLs count from the second in which each file was written, or from now if the file lacks that time. Every
 * master gets the function libraries and search indexes of all files. What a real server's modules keep
 * outside of keys, such as search indexes, is left out with a warning, and its time series are refused. The
 * base file of an AOF warns, because it lacks the later writes.
 *
 * Together, the files can have 128 MB when unpacked. RDB files can hold 1,000,000 keys, and their compressed
 * values can expand to 512 MB. Above 32 MB of files or 256 MB of expanded values, the data must also fit into
 * Node.js's heap, on masters and one replica each. Smaller data that may not fit warns.
 * @param files paths, file URLs or bytes: one RDB file per shard, or the JSON of one snapshot. Each can be
 * compressed with gzip. A folder stands for its `.rdb` and `.rdb.gz` files.
 * @throws RedisTestClusterError INVALID_ARGUMENT if a file is unreadable, damaged, too large or of another
 * kind, or has keys of an unknown module; if two files have the same key, or differ in a library or an index.
 * @example
 * await cluster.restore(await readSnapshot('shard-1.rdb', 'shard-2.rdb'));
 */
export function readSnapshot(...files: readonly (string | URL | Uint8Array)[]): Promise<ClusterSnapshot>;
export async function readSnapshot(...args: readonly unknown[]): Promise<ClusterSnapshot> {
  return await (await import('./snapshot-of-files.js')).snapshotOfFiles(args);
}
