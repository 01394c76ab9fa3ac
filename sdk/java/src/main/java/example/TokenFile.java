package example;

import io.grpc.CallCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/** Sends the token of a file. It reads the file for each call, because platforms such as Kubernetes replace their tokens. */
final class TokenFile extends CallCredentials {
  private static final Metadata.Key<String> AUTHORIZATION = Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  /** gRPC logs the value of a header with other characters. */
  private static final Pattern TOKEN = Pattern.compile("\\p{Graph}+");

  private final Path path;

  TokenFile(Path path) {
    this.path = path;
  }

  @Override
  public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier applier) {
    // This method must not block.
    executor.execute(() -> apply(applier));
  }

  private void apply(MetadataApplier applier) {
    String token;
    try {
      token = Files.readString(path).strip();
    } catch (IOException error) {
      // The message of the error has the path, which can be a token that was put into the wrong variable.
      refuse(applier, "cannot be read (" + error.getClass().getSimpleName() + ")");
      return;
    }
    if (!TOKEN.matcher(token).matches()) {
      refuse(applier, "must contain one token and nothing else");
      return;
    }
    Metadata headers = new Metadata();
    headers.put(AUTHORIZATION, "Bearer " + token);
    applier.apply(headers);
  }

  private static void refuse(MetadataApplier applier, String problem) {
    applier.fail(Status.UNAUTHENTICATED.withDescription("the file of ENV_CLI_TOKEN_FILE " + problem));
  }
}
