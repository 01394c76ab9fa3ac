package example;

import java.util.concurrent.ThreadLocalRandom;

/** Pauses that double. They are partly random, so that the clients of a lost member do not all return at once. */
final class Backoff {
  private static final long FIRST_PAUSE_MS = 100;
  private static final long PAUSE_MS_MAX = 5_000;

  private long nextMs = FIRST_PAUSE_MS;

  void pauseAfter(Failure failure) throws InterruptedException {
    Thread.sleep(failure.retryDelay.toMillis() + ThreadLocalRandom.current().nextLong(nextMs / 2, nextMs));
    nextMs = Math.min(2 * nextMs, PAUSE_MS_MAX);
  }

  void reset() {
    nextMs = FIRST_PAUSE_MS;
  }
}
