import { type ProgramResult, programResultLine, programResultVariable } from '@env-cli/support';

/** Prints a result for the job of the command line that runs this program. A person does not see it. */
export function printJobResult(output: { write(text: string): unknown }, result: ProgramResult): void {
  if (process.env[programResultVariable] !== undefined) output.write(programResultLine(result));
}
