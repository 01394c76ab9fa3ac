import type { Reference } from '@env-cli/keyspace';
import { decodeUtf8, encodeUtf8, percentEncoded, templateForms, templateToken } from '@env-cli/support';

import { linkLimits } from './link-limits.ts';

export interface ParsedTemplate {
  /** The characters outside of the references, in UTF-8. */
  readonly literal: Uint8Array;
  readonly references: readonly Reference[];
}

/** The problem names a position and quotes nothing, because the template can be secret. */
export function parseTemplate(text: string): ParsedTemplate | { readonly problem: string } {
  const references: Reference[] = [];
  let [literal, end] = ['', 0];
  for (const { 0: whole, 1: environment = '', 2: variable, 3: filter, index } of text.matchAll(templateToken)) {
    literal += text.slice(end, index);
    end = index + whole.length;
    if (whole === '$${') literal += '${';
    else if (variable === undefined) {
      return { problem: `has an invalid reference at character ${index + 1}; write ${templateForms}` };
    } else if (references.length === linkLimits.templatePartsMax)
      return { problem: `can contain at most ${linkLimits.templatePartsMax} references` };
    else references.push({ at: encodeUtf8(literal).length, environment, variable, isUrl: filter !== undefined });
  }
  return { literal: encodeUtf8(literal + text.slice(end)), references };
}

/** Reverses {@link parseTemplate}. */
export function templateText(template: ParsedTemplate): string {
  return joined(
    template,
    (piece) => piece.split('${').join('$${'),
    ({ environment, variable, isUrl }) => `\${${environment && `${environment}:`}${variable}${isUrl ? '|url' : ''}}`,
  );
}

/** Inserts one value for each reference. The values are not parsed. */
export function filledTemplate(template: ParsedTemplate, values: readonly Uint8Array[]): Uint8Array {
  const inserted = ({ isUrl }: Reference, index: number): string => {
    const value = decodeUtf8(values[index]!);
    return isUrl ? percentEncoded(value) : value;
  };
  return encodeUtf8(joined(template, (piece) => piece, inserted));
}

function joined(
  { literal, references }: ParsedTemplate,
  showPiece: (piece: string) => string,
  showReference: (reference: Reference, index: number) => string,
): string {
  const pieceBefore = (index: number): string =>
    showPiece(decodeUtf8(literal.subarray(references[index - 1]?.at, references[index]?.at)));
  return (
    references.map((reference, index) => pieceBefore(index) + showReference(reference, index)).join('') +
    pieceBefore(references.length)
  );
}
