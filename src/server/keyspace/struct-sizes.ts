/** The sizes of a real server's structs, for used_memory and MEMORY USAGE. */

export const OBJECT_BYTES = 16;
export const DICT_BYTES = 56;
export const DICT_ENTRY_BYTES = 24;
export const INTSET_HEADER_BYTES = 8;
export const LIST_BYTES = 40;
export const LIST_NODE_BYTES = 32;
/** zset, zskiplist, and the header node with all its levels. */
export const SKIPLIST_BYTES = 16 + 32 + 640;
/** The average size of a skiplist node, whose number of levels is random. */
export const SKIPLIST_NODE_BYTES = 53;
export const STREAM_BYTES = 80;
/** The preallocation of a stream's last node. */
export const STREAM_NODE_PREALLOC_BYTES = 4096;
