import { ByteWriter } from '@env-cli/support';

/** Size of the buffer that the parts of a write share. */
const partsBytes = 64 * 1024;
/** Enough for the environments of most transactions. */
const rowsBytes = 1024 * 1024;

/**
 * The memory in which drafts encode their records. It is used again and again, because new memory is slower than the work in it:
 * the host must clear it, and no processor cache contains it.
 */
export class DraftBuffers {
  /** The rows of environments. Valid until the end of the transaction. */
  readonly rows = new ByteWriter(rowsBytes);
  /** Heads, single variables and labels. Valid until the next write. */
  readonly parts = new ByteWriter(partsBytes);

  /** Begins a transaction. All records of the previous one are overwritten from now on. */
  beginTransaction(): void {
    this.rows.recycle();
    this.beginWrite();
  }

  /** Begins a write. Drafts of the previous one are overwritten from now on. */
  beginWrite(): void {
    this.parts.recycle();
  }
}
