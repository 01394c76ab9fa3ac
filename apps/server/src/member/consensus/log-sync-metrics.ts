import { RecentMaximum } from '../threads/recent-maximum.ts';

/** Metrics about fsyncs of the log. */
export class LogSyncMetrics {
  #count = 0;
  #seconds = 0;
  readonly #longest = new RecentMaximum();
  #bytes = 0;

  add(milliseconds: number, bytes: number): void {
    this.#count++;
    this.#seconds += milliseconds / 1000;
    this.#longest.add(milliseconds / 1000, performance.now());
    this.#bytes += bytes;
  }

  /** Returns the totals since the start, and the longest fsync of the last minute. */
  metrics(): Record<string, number> {
    return {
      log_syncs_total: this.#count,
      log_sync_seconds_total: this.#seconds,
      log_sync_max_seconds: this.#longest.at(performance.now()),
      log_written_bytes_total: this.#bytes,
    };
  }
}
