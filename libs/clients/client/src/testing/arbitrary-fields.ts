import * as fc from 'fast-check';

export const some = <T>(fields: { [Key in keyof T]: fc.Arbitrary<T[Key]> }): fc.Arbitrary<unknown> =>
  fc.record(fields, { requiredKeys: [] });
export const few = <T>(item: fc.Arbitrary<T>): fc.Arbitrary<T[]> => fc.array(item, { maxLength: 3 });
export const variant = <const Case, T>(name: Case, value: fc.Arbitrary<T>): fc.Arbitrary<unknown> =>
  fc.record({ case: fc.constant(name), value });

const flag: fc.Arbitrary<boolean> = fc.boolean();
export const natural: fc.Arbitrary<bigint> = fc
  .integer({ min: 0, max: 53 })
  .chain((bits) => fc.bigInt(0n, 2n ** BigInt(bits) - 1n));
export const string: fc.Arbitrary<string> = fc.oneof(
  fc.string({ maxLength: 40, size: 'max' }),
  fc.string({ unit: 'binary' }),
  fc.constantFrom('__proto__', 'constructor', '\ufffd', '\ufeffa', 'é', '\0', 'long'.repeat(40)),
);
const frequentFields = {
  name: string,
  value: string,
  secret: flag,
  valueBytes: natural,
  valueHash: string,
  type: fc.integer({ min: -1, max: 9 }),
  comment: string,
  modifyRevision: natural,
  origin: string,
};
const rareFields = {
  template: some({ text: string, secret: flag, sources: few(string) }),
  expireTime: some({ seconds: fc.bigInt(0n, 2n ** 32n) }),
  redacted: flag,
  personal: flag,
};
export const variableFields: readonly string[] = Object.keys({ ...frequentFields, ...rareFields });
export const variable: fc.Arbitrary<unknown> = fc.oneof(some(frequentFields), some({ ...frequentFields, ...rareFields }));
