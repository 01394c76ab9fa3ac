package example;

import envcli.v1.Operation;
import envcli.v1.SetOperation;
import envcli.v1.VariableUpdate;
import envcli.v1.WriteRequest;
import envcli.v1.WriteResponse;

/** Reads, writes or follows an environment. docs/programs/java.md has the commands. */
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
    if (args.length < 2) throw new IllegalArgumentException(USAGE);
    Settings settings = Settings.of(System.getenv());
    Target environment = new Target(settings.namespace(), args[1]);
    try (Members members = new Members(settings.addresses(), settings.credentials())) {
      if (args.length == 2 && args[0].equals("get")) get(members, environment);
      else if (args.length == 4 && args[0].equals("set")) set(members, environment, variable(args[2], args[3]));
      else if (args.length == 2 && args[0].equals("follow")) new Follower(members, environment, System.out::println).run();
      else throw new IllegalArgumentException(USAGE);
    }
  }

  private static void get(Members members, Target environment) throws Failure, InterruptedException {
    Values values = members.retry(member -> Values.read(member, environment));
    System.out.println(values);
  }

  private static void set(Members members, Target environment, VariableUpdate variable)
      throws Failure, Session.OutcomeUnknown, InterruptedException {
    Operation.Builder operation =
        Operation.newBuilder().setEnvironment(environment.name()).setSet(SetOperation.newBuilder().addVariables(variable));
    WriteRequest request = WriteRequest.newBuilder().setNamespace(environment.namespace()).addOperations(operation).build();
    try (Session session = Session.open(members)) {
      WriteResponse response = session.write(request);
      String result = response.getChanged() ? "written" : "unchanged";
      if (response.getReplayed()) result += " by an earlier attempt";
      System.out.println("revision " + response.getRevision() + ": " + result);
    }
  }

  private static VariableUpdate variable(String name, String value) {
    return VariableUpdate.newBuilder().setName(name).setValue(value).build();
  }
}
