import { type ProgramResult, programResultLine, programResultVariable } from '@env-cli/support';

/** The output stream for progress and result. */
export interface ProgramOutput {
  /** Whether the output is a terminal. */
  readonly isTTY?: boolean | undefined;
  write(text: string): unknown;
}

/** Prints a result for the job of the command line that runs this program. A person does not see it. */
export function printJobResult(output: ProgramOutput, result: ProgramResult): void {
  if (process.env[programResultVariable] !== undefined) output.write(programResultLine(result));
}
