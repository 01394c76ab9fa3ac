/** The engine accepts 1 to 511,999 bytes. Newer engines accept more for configs. */
export const valueBytesMax = 511_999;

/** The engine accepts 64 characters. The mirror adds `-r`, the revision, and a number if the name exists already. */
export const nameLengthMax = 48;
