import type { ByteReader, ByteWriter } from '@env-cli/support';

import type { Reference, VariableContent } from './variable.ts';

export function writeReferences(writer: ByteWriter, references: readonly Reference[]): void {
  writer.varint(references.length);
  for (const { at, environment, variable, isUrl } of references)
    writer.varint(at).text(environment).text(variable).u8(Number(isUrl));
}

export function readReferences(reader: ByteReader): Reference[] {
  return reader.list(() => ({
    at: reader.varint(),
    environment: reader.text(),
    variable: reader.text(),
    isUrl: reader.u8() === 1,
  }));
}

/** The variable and all its parts, depth first. */
export function partsOf(variable: VariableContent): VariableContent[] {
  return [variable, ...(variable.details?.template?.parts.flatMap(partsOf) ?? [])];
}

/** Replaces the variable and all its parts. */
export function mapParts(variable: VariableContent, map: (part: VariableContent) => VariableContent): VariableContent {
  const { details } = variable;
  if (details?.template == null) return map(variable);
  const parts = details.template.parts.map((part) => mapParts(part, map));
  return map({ ...variable, details: { ...details, template: { ...details.template, parts } } });
}

/** Percent-encoding turns one byte into at most three. */
const urlGrowthMax = 3;

/** The length of the resolved value. With `|url`, it is an upper bound. */
export function resolvedBytesMax(variable: VariableContent): number {
  const template = variable.details?.template;
  let bytes = storedLengthOf(variable);
  template?.parts.forEach((part, at) => {
    bytes += resolvedBytesMax(part) * (template.references[at]!.isUrl ? urlGrowthMax : 1);
  });
  return bytes;
}

/** An upper bound of the strings of a variable in a response, which shows a template beside its result. */
export function shownBytesMax(variable: VariableContent): number {
  const { name, comment, details } = variable;
  const bytes = name.length + comment.length + (details?.origin.length ?? 0) + resolvedBytesMax(variable);
  if (details?.template == null) return bytes;
  // Each `${` gets a third character, and each environment is listed as a source too.
  return details.template.references.reduce(
    (sum, each) => sum + '${:|url}'.length + 2 * each.environment.length + each.variable.length,
    bytes + Math.ceil(1.5 * storedLengthOf(variable)),
  );
}

function storedLengthOf({ value }: VariableContent): number {
  return value.kind === 'sealed' ? value.plainLengthBytes : value.bytes.length;
}
