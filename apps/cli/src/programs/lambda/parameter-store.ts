import { GetParameterCommand, SSMClient } from '@aws-sdk/client-ssm';
import type { RevealedVariable } from '@env-cli/formats';

const attemptsMax = 3;

/** Reads an environment of a mirror with the layout `blob`. With one parameter for each variable, a read could see half of a change. */
export async function readParameter(name: string, timeoutMs: number): Promise<readonly RevealedVariable[]> {
  const client = new SSMClient({ maxAttempts: attemptsMax });
  try {
    const command = new GetParameterCommand({ Name: name, WithDecryption: true });
    const { Parameter } = await client
      .send(command, { abortSignal: AbortSignal.timeout(timeoutMs) })
      .catch((error: NodeJS.ErrnoException) => {
        throw new Error(`cannot read the parameter ${name} (${error.code ?? error.name})`);
      });
    const variables = variablesOf(Parameter?.Value ?? '');
    if (variables === null)
      throw new Error(`the parameter ${name} is not a JSON object of strings. Create the mirror with --layout blob`);
    return variables;
  } finally {
    client.destroy();
  }
}

function variablesOf(text: string): RevealedVariable[] | null {
  try {
    const parsed: unknown = JSON.parse(text);
    if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return null;
    const variables = Object.entries(parsed).map(([name, value]: [string, unknown]) => ({ name, value }));
    return variables.every((each): each is RevealedVariable => typeof each.value === 'string') ? variables : null;
  } catch {
    // The message of the parser quotes the value.
    return null;
  }
}
