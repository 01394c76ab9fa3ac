import type { Command } from 'commander';

/** The parsed command line of a verb. */
export interface VerbArguments<F> {
  readonly operands: readonly unknown[];
  readonly flags: F;
}

/** The names of the arguments and options that take environments. */
const environmentNames = ['environment', 'environments', 'cluster-environment', 'source', 'target', 'others', 'parents', 'scope'];
/** The options of the agent that can start with `ENVIRONMENT=`. */
const agentFileOptions = ['file', 'variableFile', 'template'];

/** Returns a function that puts a name in the place of each `.` that stands for an environment. Null if there is no such dot. */
export function dotReplacerOf<F extends object>(
  command: Command,
  { operands, flags }: VerbArguments<F>,
): ((environment: string) => VerbArguments<F>) | null {
  let dots = 0;
  const replaceIn = (name: string, value: unknown, environment: string): unknown => {
    if (Array.isArray(value)) return value.map((each) => replaceIn(name, each, environment));
    const pattern = patternOf(command, name);
    if (pattern === null || typeof value !== 'string') return value;
    return value.replace(pattern, () => {
      dots += 1;
      return environment;
    });
  };
  const replace = (environment: string): VerbArguments<F> => ({
    operands: operands.map((value, at) => replaceIn(command.registeredArguments[at]!.name(), value, environment)),
    flags: Object.fromEntries(Object.entries(flags).map(([name, value]) => [name, replaceIn(name, value, environment)])) as F,
  });
  replace('.');
  return dots === 0 ? null : replace;
}

function patternOf(command: Command, name: string): RegExp | null {
  if (command.name() === 'agent' && agentFileOptions.includes(name)) return /^\.(?==)/;
  // The dot can be part of a list, and can have a revision.
  return environmentNames.includes(name) ? /(?<=^|,)\.(?=$|[,@])/g : null;
}
