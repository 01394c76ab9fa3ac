package example;

import com.google.protobuf.ByteString;
import envcli.v1.EnvironmentsGrpc;
import envcli.v1.SessionWrite;
import envcli.v1.SessionsCloseRequest;
import envcli.v1.SessionsGrpc;
import envcli.v1.SessionsOpenRequest;
import envcli.v1.WriteRequest;
import envcli.v1.WriteResponse;
import io.grpc.Channel;
import io.grpc.StatusException;
import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Retries writes so that the cluster applies each only once. For one thread. Open a session for a job and close it afterwards,
 * because a session without writes expires.
 */
final class Session implements AutoCloseable {
  private static final int ID_BYTES = 16;
  private static final System.Logger LOG = System.getLogger(Session.class.getName());

  /** The retries have ended, and one of the attempts can have been applied. */
  static final class OutcomeUnknown extends Exception {
    private static final long serialVersionUID = 1;

    OutcomeUnknown(Failure last) {
      super("the write may have been applied; read the environment before you repeat it. " + last.getMessage(), last);
    }
  }

  private final Members members;
  private final ByteString id;
  private long sequence = 0;

  private Session(Members members, ByteString id) {
    this.members = members;
    this.id = id;
  }

  static Session open(Members members) throws Failure, InterruptedException {
    byte[] random = new byte[ID_BYTES];
    new SecureRandom().nextBytes(random);
    SessionsOpenRequest request = SessionsOpenRequest.newBuilder().setSessionId(ByteString.copyFrom(random)).build();
    members.retry(member -> sessionsAt(member).open(request));
    return new Session(members, request.getSessionId());
  }

  /** Applies a write once. After a {@link Failure}, it was not applied. After an interruption, it can have been applied. */
  WriteResponse write(WriteRequest write) throws Failure, OutcomeUnknown, InterruptedException {
    sequence++;
    // All attempts have the same sequence. No earlier write is pending, so the cluster can delete their results.
    WriteRequest request = write.toBuilder()
        .setSession(SessionWrite.newBuilder().setSessionId(id).setSequence(sequence).setFirstIncomplete(sequence))
        .build();
    AtomicBoolean mayBeApplied = new AtomicBoolean();
    try {
      return members.retry(member -> {
        try {
          return EnvironmentsGrpc.newBlockingV2Stub(member).withDeadlineAfter(Members.ATTEMPT_TIME_MAX).write(request);
        } catch (StatusException error) {
          if (new Failure(error).isOutcomeUnknown()) mayBeApplied.set(true);
          throw error;
        }
      });
    } catch (Failure failure) {
      if (mayBeApplied.get()) throw new OutcomeUnknown(failure);
      throw failure;
    }
  }

  /** Never throws, because the writes have succeeded even if this call fails. */
  @Override
  public void close() {
    try {
      sessionsAt(members.current()).close(SessionsCloseRequest.newBuilder().setSessionId(id).build());
    } catch (StatusException error) {
      LOG.log(System.Logger.Level.WARNING, "the session stays open until it expires: {0}", new Failure(error).getMessage());
    }
  }

  private static SessionsGrpc.SessionsBlockingV2Stub sessionsAt(Channel member) {
    return SessionsGrpc.newBlockingV2Stub(member).withDeadlineAfter(Members.ATTEMPT_TIME_MAX);
  }
}
