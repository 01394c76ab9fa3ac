/** An effect of a change that its author may not expect. It contains no value. */
export interface Warning {
  /** Stable, such as `SECRET_BECOMES_PLAIN`. Later versions can add codes. */
  readonly code: string;
  /** Empty if the warning is not about one environment. */
  readonly environment: string;
  readonly variables: readonly string[];
  /** Sentences in English, including the next step. */
  readonly message: string;
  /** The shell command that the message proposes, or empty. */
  readonly command: string;
  /** Whether the change shows a secret, breaks a rotation, or deletes an object for good. */
  readonly needsConfirmation: boolean;
}

/** Leaves out the fields of the protobuf library. */
export function warningOf({ code, environment, variables, message, command, needsConfirmation }: Warning): Warning {
  return { code, environment, variables, message, command, needsConfirmation };
}
