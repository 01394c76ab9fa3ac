import { encodeUtf8 } from '@env-cli/support';

/**
 * The order of the keys in a row of JSON. Members hash these bytes.
 *
 * - `sorted`: from feature level 5 on.
 * - `as-created`: at level 4. The order in each literal and spread that builds the value is then a part of the format.
 */
export type KeyOrder = 'sorted' | 'as-created';

/** Each batch of a feed stores all holdings again, and most of them are the same objects. */
const sortedJsons = new WeakMap<object, string>();

/** The objects in `value` must be immutable. */
export function storedJson(value: unknown, order: KeyOrder): Uint8Array {
  return encodeUtf8(order === 'sorted' ? sortedJson(value) : JSON.stringify(value));
}

function sortedJson(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(sortedJson).join()}]`;
  let json = sortedJsons.get(value);
  if (json === undefined) {
    const fields = Object.entries(value)
      .filter(([, field]) => field !== undefined)
      .toSorted(([a], [b]) => (a < b ? -1 : 1));
    json = `{${fields.map(([key, field]) => `${JSON.stringify(key)}:${sortedJson(field)}`).join()}}`;
    sortedJsons.set(value, json);
  }
  return json;
}
