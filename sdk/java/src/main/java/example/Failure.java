package example;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.protobuf.StatusProto;
import java.time.Duration;
import java.util.Optional;

/** A failed call or watch. Branch on {@link #reason}, which is stable, and show the message to people. */
final class Failure extends Exception {
  private static final long serialVersionUID = 1;

  final Status.Code code;
  /** A reason of docs/reference/errors.md. Empty if the error does not come from a member, such as a broken connection. */
  final String reason;
  /** The pause that the member asks for before another attempt, or zero. */
  final Duration retryDelay;

  Failure(StatusException error) {
    super(describe(error), error);
    code = error.getStatus().getCode();
    reason = reasonOf(error);
    retryDelay = detail(error, RetryInfo.class)
        .map(RetryInfo::getRetryDelay)
        .map(delay -> Duration.ofSeconds(delay.getSeconds(), delay.getNanos()))
        .orElse(Duration.ZERO);
  }

  /** Whether the same request can succeed later, or at another member. Repeat a write only in its session. */
  boolean isTemporary() {
    return switch (code) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, ABORTED -> true;
      // gRPC also reports some broken connections with these codes.
      case UNKNOWN, INTERNAL, CANCELLED -> reason.isEmpty() || reason.equals("OUTCOME_UNKNOWN");
      default -> !retryDelay.isZero();
    };
  }

  /** Whether a write can have been applied in spite of this failure. */
  boolean isOutcomeUnknown() {
    return switch (code) {
      case DEADLINE_EXCEEDED, UNKNOWN, INTERNAL, CANCELLED -> true;
      case UNAVAILABLE -> reason.isEmpty();
      default -> false;
    };
  }

  private static String describe(StatusException error) {
    Status status = error.getStatus();
    String reason = reasonOf(error);
    String message = (reason.isEmpty() ? status.getCode() : reason) + ": " + status.getDescription();
    Throwable cause = status.getCause();
    if (cause == null) return message;
    // Only the innermost cause says what is wrong with a connection or a certificate.
    while (cause.getCause() != null) cause = cause.getCause();
    return message.lines().findFirst().orElseThrow() + " (" + cause.getMessage() + ")";
  }

  private static String reasonOf(StatusException error) {
    return detail(error, ErrorInfo.class).filter(info -> info.getDomain().equals("env-cli")).map(ErrorInfo::getReason).orElse("");
  }

  private static <T extends Message> Optional<T> detail(StatusException error, Class<T> type) {
    for (Any detail : StatusProto.fromStatusAndTrailers(error.getStatus(), error.getTrailers()).getDetailsList()) {
      try {
        if (detail.is(type)) return Optional.of(detail.unpack(type));
      } catch (InvalidProtocolBufferException malformed) {
        // The code and the message of the status are still valid.
      }
    }
    return Optional.empty();
  }
}
