package example;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** The connections to a cluster. Each member serves each call, so all calls go to one member until it fails. Thread-safe. */
final class Members implements AutoCloseable {
  /** The deadline of one attempt. Without it, a call to a silent member would never end. */
  static final Duration ATTEMPT_TIME_MAX = Duration.ofSeconds(10);
  /** With the pauses of {@link Backoff}, the attempts take at least 15 s. An election takes a few seconds. */
  private static final int ATTEMPTS_MAX = 12;
  private static final System.Logger LOG = System.getLogger(Members.class.getName());

  /** One attempt of a call. */
  interface Call<T> {
    T at(ManagedChannel member) throws StatusException;
  }

  private final List<ManagedChannel> channels;
  private final AtomicReference<ManagedChannel> current;

  /** Each address has its own channel, so that TLS checks the certificate of a member against the host of that member. */
  Members(List<String> addresses, ChannelCredentials credentials) {
    channels = addresses.stream().map(address -> Grpc.newChannelBuilder(address, credentials).build()).toList();
    current = new AtomicReference<>(channels.get(0));
  }

  ManagedChannel current() {
    return current.get();
  }

  /** Continues with the next member, unless another thread has already left this one. */
  void leave(ManagedChannel member, Failure failure) {
    LOG.log(System.Logger.Level.WARNING, "trying again after a failure at {0}: {1}", member.authority(), failure.getMessage());
    ManagedChannel next = channels.get((channels.indexOf(member) + 1) % channels.size());
    // After a long outage, gRPC would wait up to two minutes before it connects again.
    next.resetConnectBackoff();
    // A connection can die without a sign, and gRPC would keep using it. Running calls continue, and later ones get a new connection.
    if (current.compareAndSet(member, next)) member.enterIdle();
  }

  /** Repeats a call after temporary failures. The call must be safe to repeat, and must have a deadline. */
  <T> T retry(Call<T> call) throws Failure, InterruptedException {
    Backoff backoff = new Backoff();
    for (int attempt = 1; ; attempt++) {
      ManagedChannel member = current();
      try {
        return call.at(member);
      } catch (StatusException error) {
        Failure failure = new Failure(error);
        if (!failure.isTemporary() || attempt == ATTEMPTS_MAX) throw failure;
        leave(member, failure);
        backoff.pauseAfter(failure);
      }
    }
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
  }
}
