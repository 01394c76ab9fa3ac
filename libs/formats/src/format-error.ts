/** A file that cannot be read, or a variable that a format cannot hold. The message says where, and what to do. It contains no value. */
export class FormatError extends Error {
  override readonly name = 'FormatError';
}
