import { ByteReader, type ByteWriter } from '@env-cli/support';

/** A label of an environment. Key and value are ASCII. The labels of an environment are sorted by key, and keys are unique. */
export interface Label {
  readonly key: string;
  readonly value: string;
}

/** Maximum length of a label's key, and of its value. */
export const labelLengthMax = 128;

const keyPattern = /^[A-Za-z0-9](?:[A-Za-z0-9._/-]*[A-Za-z0-9])?$/;
const valuePattern = /^(?:[A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?)?$/;

/** Checks a label key: 1 to 128 letters, digits and `._/-`, with a letter or digit at both ends. */
export function isLabelKey(text: string): boolean {
  return text.length <= labelLengthMax && keyPattern.test(text);
}

/** Checks a label value: empty, or up to 128 letters, digits and `._-`, with a letter or digit at both ends. */
export function isLabelValue(text: string): boolean {
  return text.length <= labelLengthMax && valuePattern.test(text);
}

/** Encodes labels: key and value with their lengths, sorted by key. The encoding of no labels is empty. */
export function encodeLabels(writer: ByteWriter, labels: Iterable<Label>): Uint8Array {
  for (const { key, value } of labels) writer.text(key).text(value);
  return writer.cut();
}

/** Reads what {@link encodeLabels} wrote. */
export function decodeLabels(bytes: Uint8Array): Label[] {
  const labels: Label[] = [];
  if (bytes.length === 0) return labels;
  const reader = new ByteReader(bytes);
  while (reader.remaining > 0) labels.push({ key: reader.text(), value: reader.text() });
  return labels;
}

export function sortedLabels(labels: Iterable<Label>): Label[] {
  return [...labels].toSorted((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
}
