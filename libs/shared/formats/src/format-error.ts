import type { StructureOption } from './option-words.ts';

/** A file that cannot be read, or a variable that a format cannot hold. The message says where, and what to do. It contains no value. */
export class FormatError extends Error {
  override readonly name = 'FormatError';
  /** The options that the message names. */
  readonly options: readonly StructureOption[];

  constructor(message: string, options: readonly StructureOption[] = []) {
    super(message);
    this.options = options;
  }
}
