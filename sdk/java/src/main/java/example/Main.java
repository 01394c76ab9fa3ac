package example;

import envcli.v1.Operation;
import envcli.v1.SetOperation;
import envcli.v1.VariableUpdate;
import envcli.v1.WriteRequest;
import envcli.v1.WriteResponse;

/** Reads, writes or follows an environment. docs/java.md has the commands. */
public final class Main {
  private static final String USAGE = "the commands are: get ENVIRONMENT, set ENVIRONMENT NAME VALUE, follow ENVIRONMENT";
  private static final int EXIT_FAILED = 1;
  private static final int EXIT_USAGE = 2;

  private Main() {}

  public static void main(String[] args) throws InterruptedException {
    // One line for each entry of the log.
    System.setProperty("java.util.logging.SimpleFormatter.format", "%4$s: %5$s%n");
    try {
      run(args);
    } catch (Failure | Session.OutcomeUnknown error) {
      System.err.println(error.getMessage());
      System.exit(EXIT_FAILED);
    } catch (IllegalArgumentException error) {
      System.err.println(error.getMessage());
      System.exit(EXIT_USAGE);
    }
  }

  private static void run(String[] args) throws Failure, Session.OutcomeUnknown, InterruptedException {
    Settings settings = Settings.of(System.getenv());
    try (Members members = new Members(settings.addresses(), settings.credentials())) {
      if (args.length == 2 && args[0].equals("get")) get(members, args[1]);
      else if (args.length == 4 && args[0].equals("set")) set(members, args[1], variable(args[2], args[3]));
      else if (args.length == 2 && args[0].equals("follow")) new Follower(members, args[1], System.out::println).run();
      else throw new IllegalArgumentException(USAGE);
    }
  }

  private static void get(Members members, String environment) throws Failure, InterruptedException {
    Values values = members.retry(member -> Values.read(member, environment));
    System.out.println(values);
  }

  private static void set(Members members, String environment, VariableUpdate variable)
      throws Failure, Session.OutcomeUnknown, InterruptedException {
    Operation.Builder operation =
        Operation.newBuilder().setEnvironment(environment).setSet(SetOperation.newBuilder().addVariables(variable));
    try (Session session = Session.open(members)) {
      WriteResponse response = session.write(WriteRequest.newBuilder().addOperations(operation).build());
      String result = response.getChanged() ? "written" : "unchanged";
      if (response.getReplayed()) result += " by an earlier attempt";
      System.out.println("revision " + response.getRevision() + ": " + result);
    }
  }

  private static VariableUpdate variable(String name, String value) {
    return VariableUpdate.newBuilder().setName(name).setValue(value).build();
  }
}
