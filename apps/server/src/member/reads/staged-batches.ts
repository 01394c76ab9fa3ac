import type { ReadSignal } from '../threads/read-signal.ts';

/** Tracks on the API thread which batches the apply thread has reported, but not published yet. */
export class StagedBatches {
  readonly #reads: ReadSignal;
  readonly #requestPublish: () => void;
  #appliedIndex = 0;
  #publishedIndex = 0;
  /** The applied index at the last request. */
  #requestedIndex = 0;

  constructor(reads: ReadSignal, requestPublish: () => void) {
    this.#reads = reads;
    this.#requestPublish = requestPublish;
  }

  /** The last entry whose results this thread has received. No read may use an older state. */
  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  applied(index: number): void {
    this.#appliedIndex = index;
  }

  published(index: number): void {
    this.#publishedIndex = index;
  }

  isPublished(index: number): boolean {
    return index <= this.#publishedIndex;
  }

  /** Called when a call needs the newest state. The apply thread then publishes the staged batches, and the next ones at once. */
  requestNewest(): void {
    this.#reads.set();
    if (this.#appliedIndex <= Math.max(this.#publishedIndex, this.#requestedIndex)) return;
    this.#requestedIndex = this.#appliedIndex;
    this.#requestPublish();
  }
}
