package example;

import envcli.v1.Change;
import envcli.v1.ChangeKind;
import envcli.v1.EnvironmentsGrpc;
import envcli.v1.View;
import envcli.v1.WatchRequest;
import envcli.v1.WatchResponse;
import envcli.v1.WatchSetRequest;
import envcli.v1.WatchStart;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.BlockingClientCall;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Reports the values of an environment, and then the values after each change, once and in order. */
final class Follower {
  /** Three times the default of server.watch_progress_interval. */
  private static final long SILENCE_SECONDS_MAX = 30;
  /** After these reasons, the watch cannot continue at its position. The follower skips to the newest values. */
  private static final Set<String> READ_AGAIN =
      Set.of("COMPACTED", "EPOCH_CHANGED", "TOKEN_AHEAD", "REVISION_IN_FUTURE", "RIGHTS_CHANGED");

  private final Members members;
  private final Target environment;
  private final Consumer<Values> listener;
  private final Backoff backoff = new Backoff();
  /** The last reported values. Null if a read must come first. */
  private Values values;
  /** The position after {@link #values}. Empty until a watch has started. */
  private String resumeToken = "";
  /** Whether a member has accepted the current watch. */
  private boolean hasStarted;

  Follower(Members members, Target environment, Consumer<Values> listener) {
    this.members = members;
    this.environment = environment;
    this.listener = listener;
  }

  /** Outlasts any outage. Ends if the thread is interrupted, or with a permanent failure, such as a deletion or a revoked token. */
  void run() throws Failure, InterruptedException {
    while (true) {
      ManagedChannel member = members.current();
      hasStarted = false;
      try {
        if (values == null) report(Values.read(member, environment));
        watch(member);
      } catch (StatusException error) {
        Failure failure = new Failure(error);
        // A watch also ends when its access token expires. The file can have a newer one.
        boolean mayHaveNewToken = hasStarted && failure.code == Status.Code.UNAUTHENTICATED;
        if (READ_AGAIN.contains(failure.reason)) forgetPosition();
        else if (!failure.isTemporary() && !mayHaveNewToken) throw failure;
        members.leave(member, failure);
        backoff.pauseAfter(failure);
      }
    }
  }

  /** Returns if the environment must be read again. */
  private void watch(ManagedChannel member) throws StatusException, InterruptedException {
    WatchStart.Builder start =
        WatchStart.newBuilder().setNamespace(environment.namespace()).setName(environment.name()).setView(View.VIEW_FULL);
    if (resumeToken.isEmpty()) start.setStartRevision(values.revision + 1);
    else start.setResumeToken(resumeToken);
    BlockingClientCall<?, WatchResponse> call = EnvironmentsGrpc.newBlockingV2Stub(member)
        .watchSet(WatchSetRequest.newBuilder().addRequests(WatchRequest.newBuilder().setWatchId(1).setStart(start)).build());
    try {
      do {
        WatchResponse response = call.read(SILENCE_SECONDS_MAX, TimeUnit.SECONDS);
        if (response == null) throw unavailable("the member has closed the watch");
        handle(response);
      } while (values != null);
    } catch (TimeoutException silence) {
      throw unavailable("the member has sent nothing for " + SILENCE_SECONDS_MAX + " s");
    } finally {
      call.cancel("the watch has ended", null);
    }
  }

  private void handle(WatchResponse response) throws StatusException {
    switch (response.getEventCase()) {
      case STARTED -> hasStarted = true;
      case CHANGES -> {
        for (Change change : response.getChanges().getChangesList()) {
          if (change.getKind() != ChangeKind.CHANGE_KIND_UPDATED) {
            // The environment was deleted. A read shows whether it exists again.
            forgetPosition();
            return;
          }
          report(values.after(change));
        }
        backoff.reset();
      }
      case PROGRESS -> {
        // A member that is cut off from its leader still sends progress, but no changes.
        if (!response.getLag().getProblem().isEmpty()) throw unavailable(response.getLag().getProblem());
        backoff.reset();
      }
      // The error of a watch is a message, and does not fail the call.
      case ENDED -> throw StatusProto.toStatusException(response.getEnded().getStatus());
      case EVENT_NOT_SET -> {
        // An event of a later version.
        return;
      }
    }
    resumeToken = response.getResumeToken();
  }

  private void report(Values newest) {
    values = newest;
    listener.accept(newest);
  }

  private void forgetPosition() {
    values = null;
    resumeToken = "";
  }

  private static StatusException unavailable(String problem) {
    return Status.UNAVAILABLE.withDescription(problem).asException();
  }
}
