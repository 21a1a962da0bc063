/** A value that belongs to a module. Keyspace and RDB code use this class, so they need not know its subclasses. */
import type { ByteString } from '../../resp/byte-string.js';

/** Reads the fields of a value from RDB data. Each method throws RdbFormatError if the next field is of another kind. */
export interface ModuleReader {
  /** Reads an unsigned integer, rounded beyond 2^53. */
  number(): number;
  number64(): bigint;
  /** Reads a count of following fields. Throws if the data is too short for them. */
  count(): number;
  signed(): bigint;
  float(): number;
  double(): number;
  string(): ByteString;
  /** The result may be a view of the input, so copy it to keep it. */
  bytes(): Uint8Array;
}

export interface ModuleWriter {
  number(value: number): void;
  number64(value: bigint): void;
  signed(value: bigint): void;
  float(value: number): void;
  double(value: number): void;
  string(value: ByteString): void;
  bytes(value: Uint8Array): void;
}

export interface ModuleType {
  /** The nine-character name that TYPE replies, such as `ReJSON-RL`. */
  readonly name: string;
  /** The encoding version written to RDB data, from 0 to 1023. */
  readonly encodingVersion: number;
  /** Whether COPY accepts keys of this type. */
  readonly allowsCopy: boolean;
  /** Reads the fields, without the module id and the end mark. Returns null for an empty value. Throws RdbFormatError. */
  read(fields: ModuleReader, encodingVersion: number): ModuleValue | null;
}

export abstract class ModuleValue {
  readonly type = 'module';
  readonly encoding = 'raw';
  abstract readonly moduleType: ModuleType;

  /** Estimated memory. Read after every change, so it has to take constant time. */
  abstract get bytes(): number;

  /** A deep copy. Snapshots and background saves need it even where COPY is refused. */
  abstract copy(): ModuleValue;

  /** Writes what `moduleType.read` reads. */
  abstract write(fields: ModuleWriter): void;

  /** Called on the new value that COPY has made. */
  onCopied?(): void;

  /** Called after RENAME, for a value that other keys of its database refer to. */
  onRenamed?(from: ByteString, to: ByteString, valueAt: (key: ByteString) => unknown): void;

  /** For DEBUG DIGEST: the elements in any order, each as a list of parts. If absent, the output of write() is hashed. */
  digestElements?(): Iterable<readonly (ByteString | Uint8Array)[]>;
}
