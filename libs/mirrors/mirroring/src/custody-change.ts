import { type ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

/** From this feature level on, a mirror stores the environment of a place whose names contain none. */
export const bindingLevel = 9;

/** The environment that a place is kept for. */
export interface Binding {
  readonly environment: string;
  /** Whether an operator has named it. It then takes over the objects of environments that have left. */
  readonly isChosen: boolean;
}

export interface StoredBinding extends Binding {
  /** The revision of the cluster when it was stored. */
  readonly revision: number;
}

export type CustodyChange =
  /** The worker found a stamp of a later epoch. */
  | { readonly kind: 'fence'; readonly epoch: number }
  /** A scan found objects of an environment whose home has left this region. */
  | { readonly kind: 'abandon'; readonly environment: string }
  /** An operator lets the mirror deliver everything again, with this epoch in its stamps. */
  | { readonly kind: 'take-back'; readonly epoch: number }
  /** An operator accepts that the abandoned objects stay as they are. */
  | { readonly kind: 'forget' }
  /** The place is kept for an environment. The worker sets `replaces` to the bound environment that it has read, or to '' for none. */
  | (Binding & { readonly kind: 'bind'; readonly replaces?: string });

const kinds = ['fence', 'abandon', 'take-back', 'forget', 'bind'] as const satisfies CustodyChange['kind'][];

/** Writes the index of the kind in one byte, and then its fields. */
export function writeCustodyChange(writer: ByteWriter, change: CustodyChange): void {
  writer.u8(kinds.indexOf(change.kind));
  if (change.kind === 'abandon') writer.text(change.environment);
  else if (change.kind === 'bind') {
    writeBinding(writer, change);
    writer.u8(Number(change.replaces !== undefined)).text(change.replaces ?? '');
  } else if (change.kind !== 'forget') writer.varint(change.epoch);
}

export function readCustodyChange(reader: ByteReader): CustodyChange {
  const kind = kinds[reader.u8()];
  if (kind === undefined) throw new MalformedBytes('an unknown change of the custody of a mirror');
  if (kind === 'abandon') return { kind, environment: reader.text() };
  if (kind !== 'bind') return kind === 'forget' ? { kind } : { kind, epoch: reader.varint() };
  const [binding, isConditional, replaces] = [readBinding(reader), reader.u8() === 1, reader.text()];
  return { kind, ...binding, ...(isConditional && { replaces }) };
}

export function writeBinding(writer: ByteWriter, { environment, isChosen }: Binding): void {
  writer.text(environment).u8(Number(isChosen));
}

export function readBinding(reader: ByteReader): Binding {
  return { environment: reader.text(), isChosen: reader.u8() === 1 };
}
