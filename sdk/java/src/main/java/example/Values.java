package example;

import envcli.v1.Change;
import envcli.v1.Consistency;
import envcli.v1.EnvironmentsGrpc;
import envcli.v1.GetRequest;
import envcli.v1.GetResponse;
import envcli.v1.ReadOptions;
import envcli.v1.Variable;
import envcli.v1.VariableChange;
import envcli.v1.View;
import io.grpc.Channel;
import io.grpc.StatusException;
import java.util.Optional;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;

/** The variables of an environment at one revision. Immutable. Unlike the generated messages, it prints no secrets. */
final class Values {
  /** The revision of the cluster at which the environment had these values. */
  final long revision;
  private final SortedMap<String, Variable> variables;

  private Values(long revision, SortedMap<String, Variable> variables) {
    this.revision = revision;
    this.variables = variables;
  }

  /** Reads the newest values. Without VIEW_FULL, each secret would be the empty string. */
  static Values read(Channel member, Target environment) throws StatusException {
    ReadOptions options = ReadOptions.newBuilder().setView(View.VIEW_FULL).setConsistency(Consistency.CONSISTENCY_STRONG).build();
    GetResponse response = EnvironmentsGrpc.newBlockingV2Stub(member)
        .withDeadlineAfter(Members.ATTEMPT_TIME_MAX)
        .get(GetRequest.newBuilder().setNamespace(environment.namespace()).setName(environment.name()).setOptions(options).build());
    SortedMap<String, Variable> variables = new TreeMap<>();
    for (Variable variable : response.getEnvironment().getVariablesList()) variables.put(variable.getName(), variable);
    // The last change of the environment can be so old that no watch can start there. The header has the newest revision.
    return new Values(response.getHeader().getRevision(), variables);
  }

  Values after(Change change) {
    SortedMap<String, Variable> changed = new TreeMap<>(variables);
    for (VariableChange variable : change.getVariablesList()) {
      if (variable.hasAfter()) changed.put(variable.getName(), variable.getAfter());
      else changed.remove(variable.getName());
    }
    return new Values(change.getRevision(), changed);
  }

  /** The value of a variable, also of a secret. */
  Optional<String> get(String name) {
    return Optional.ofNullable(variables.get(name)).map(Variable::getValue);
  }

  @Override
  public String toString() {
    StringJoiner line = new StringJoiner(" ", "revision " + revision + ": ", "");
    variables.forEach((name, variable) -> {
      String value = variable.getValue();
      line.add(name + "=" + (variable.getSecret() ? "(secret, " + value.length() + " characters)" : value));
    });
    return line.toString();
  }
}
