// `@env-cli/formats/yaml` is a separate entry, so that programs load the YAML library only on use.
export { parseDotenv, quotedDotenvAssignment } from './dotenv.ts';
export { type ExportFormat, exportFormats, formatExport, type RevealedVariable } from './export-format.ts';
export { caseWarnings, exportWarnings } from './export-warnings.ts';
export { foreignFormatOf, formatByEnding } from './file-endings.ts';
export type { FileWarning } from './file-warnings.ts';
export { FormatError } from './format-error.ts';
export { parseJson } from './json-file.ts';
export { checkJsonLimits, duplicateName } from './json-text.ts';
export { LineError } from './line-error.ts';
export type { OptionWords, StructureOption } from './option-words.ts';
export { losesValue, type Placeholder, placeholderOf, placeholderProblem } from './placeholders.ts';
export { type ResolvedVariable, withContainers, withUsers } from './references.ts';
export { isShellName } from './shell-assignment.ts';
export type { StructureOptions } from './structured/found-variables.ts';
export { parseSystemd } from './systemd.ts';
export { decodeText } from './text-file.ts';
export {
  Assignments,
  requestBytesMax,
  tooManyBytes,
  tooManyVariables,
  variablePattern,
  variablesMax,
} from './variable-limits.ts';
export { type FileVariables, type ImportFormat, importFormatOf, parseVariables } from './variables-file.ts';
