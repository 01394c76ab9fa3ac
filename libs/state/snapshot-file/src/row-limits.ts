/** The maximum length of a key. */
export const keyBytesMax = 1_024;

/**
 * The maximum length of a value. From 16 MiB on, lmdb-js returns a view of its memory map instead of a copy
 * (`SHARED_BUFFER_THRESHOLD` in its src/lmdb-js.h). The next transaction may overwrite such a view, and it becomes invalid when
 * the map is closed.
 */
export const valueBytesMax = 0x1_00_00_00 - 1;
