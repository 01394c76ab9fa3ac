import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** Starts an application, and prints a plain property and the hash of a secret one. */
@EnableAutoConfiguration
public class Payments {
  public static void main(String[] args) throws Exception {
    try (var context = SpringApplication.run(Payments.class, args)) {
      var properties = context.getEnvironment();
      byte[] secret = properties.getProperty("SECRET_KEY", "").getBytes(StandardCharsets.UTF_8);
      String hash = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(secret));
      System.out.println("started with " + properties.getProperty("DB_URL") + " " + hash);
    }
  }
}
