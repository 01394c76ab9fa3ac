import { ByteReader, ByteWriter, equalBytes, MalformedBytes, varintBytes } from '@env-cli/support';

interface PropertyRule {
  /** Identifies the property and the format of its value. A new format needs a new code. */
  readonly code: number;
  /** The feature level from which rows can contain the property. It must be unreleased when the first command writes it. */
  readonly level: number;
  /** Whether the operation `restore` takes the value of the earlier revision, or keeps the present one. */
  readonly onRollback: 'restore' | 'keep';
}

/**
 * The properties that an environment can have besides its labels, description and variables, in the order of their codes
 * (docs/decisions/0094-property-section.md).
 *
 * The library that owns a property encodes its value. A value must not contain that of a variable, because `reseal` does not see it.
 */
export const propertyRules = {
  origin: { code: 1, level: 4, onRollback: 'keep' },
  parents: { code: 2, level: 4, onRollback: 'restore' },
  linkGrants: { code: 3, level: 4, onRollback: 'keep' },
  causes: { code: 4, level: 4, onRollback: 'keep' },
  frozen: { code: 5, level: 5, onRollback: 'keep' },
} as const satisfies Readonly<Record<string, PropertyRule>>;

export type PropertyName = keyof typeof propertyRules;

const propertyNames = Object.keys(propertyRules) as PropertyName[];
const version = 1;

/** Each copied change encodes a section, and a new buffer would cost more than that. */
const sharedWriter = new ByteWriter();

/** The properties of an environment as one immutable value. */
export class PropertySection {
  /** The section without properties. Rows do not contain it. */
  static readonly none = new PropertySection(new Uint8Array(0), new Map());

  /** Version u8, then the code and the value of each property, sorted by code. Empty for {@link none}. */
  readonly #bytes: Uint8Array;
  readonly #values: ReadonlyMap<PropertyName, Uint8Array>;

  private constructor(bytes: Uint8Array, values: ReadonlyMap<PropertyName, Uint8Array>) {
    this.#bytes = bytes;
    this.#values = values;
  }

  /** Reads what {@link writeTo} wrote, as views of the row. Throws `MalformedBytes` on an unknown version or property. */
  static read(row: ByteReader): PropertySection {
    const bytes = row.bytes();
    if (bytes.length === 0) return PropertySection.none;
    const reader = new ByteReader(bytes);
    if (reader.u8() !== version) throw new MalformedBytes('properties of an environment in an unknown version');
    const values = new Map<PropertyName, Uint8Array>();
    let lastCode = 0;
    do {
      const code = reader.varint();
      const name = propertyNames.find((each) => propertyRules[each].code === code);
      if (name === undefined) throw new MalformedBytes(`an environment with the unknown property ${code}`);
      if (code <= lastCode) throw new MalformedBytes('properties of an environment that are not sorted');
      values.set(name, reader.bytes());
      lastCode = code;
    } while (reader.remaining > 0);
    return new PropertySection(bytes, values);
  }

  /** Encodes the properties for which `valueOf` returns a value. */
  static #of(valueOf: (name: PropertyName) => Uint8Array | null): PropertySection {
    const writer = sharedWriter.u8(version);
    const values = new Map<PropertyName, Uint8Array>();
    for (const name of propertyNames) {
      const value = valueOf(name);
      if (value === null) continue;
      writer.varint(propertyRules[name].code).bytes(value);
      values.set(name, value);
    }
    const bytes = writer.take();
    return values.size === 0 ? PropertySection.none : new PropertySection(bytes, values);
  }

  get isEmpty(): boolean {
    return this === PropertySection.none;
  }

  /** The number of bytes that the section adds to the row of an environment. */
  get lengthBytes(): number {
    return this.isEmpty ? 0 : varintBytes(this.#bytes.length) + this.#bytes.length;
  }

  /** The feature level that a cluster needs to store the section. */
  get level(): number {
    return Math.max(1, ...[...this.#values.keys()].map((name) => propertyRules[name].level));
  }

  /** The value of a property, or null. */
  get(name: PropertyName): Uint8Array | null {
    return this.#values.get(name) ?? null;
  }

  /** The section with another value of one property. Null removes the property. */
  with(name: PropertyName, value: Uint8Array | null): PropertySection {
    return PropertySection.#of((each) => (each === name ? value : this.get(each)));
  }

  /** The section after a rollback to a revision at which the environment had the section `past`. */
  rolledBackTo(past: PropertySection): PropertySection {
    return PropertySection.#of((name) => (propertyRules[name].onRollback === 'restore' ? past : this).get(name));
  }

  equals(other: PropertySection): boolean {
    return this === other || equalBytes(this.#bytes, other.#bytes);
  }

  writeTo(writer: ByteWriter): void {
    writer.bytes(this.#bytes);
  }
}
