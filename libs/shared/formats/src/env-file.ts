import { LineError } from './line-error.ts';
import { textLinesOf } from './text-file.ts';
import { Assignments, variablePattern, type FileVariable } from './variable-limits.ts';

/**
 * Parses a file for `docker run --env-file`. The value is everything after the `=`, with quotes and spaces. Throws a {@link LineError} for a
 * line without a `=`: docker would use a variable of its own process there.
 */
export function parseEnvFile(file: string): readonly FileVariable[] {
  const assignments = new Assignments();
  for (const { text, line } of textLinesOf(file)) {
    const assignment = text.trimStart();
    if (assignment === '' || assignment.startsWith('#')) continue;
    const equals = assignment.indexOf('=');
    const name = assignment.slice(0, equals);
    if (equals === -1 || !variablePattern.test(name)) throw new LineError(line, 'expected NAME=value');
    assignments.add(name, assignment.slice(equals + 1), line);
  }
  return assignments.variables;
}
