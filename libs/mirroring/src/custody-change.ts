import { type ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

/** From this feature level on, mirrors store their custody. */
export const custodyLevel = 5;

export type CustodyChange =
  /** The worker found a stamp of a later epoch. */
  | { readonly kind: 'fence'; readonly epoch: number }
  /** A scan found objects of an environment whose home has left this region. */
  | { readonly kind: 'abandon'; readonly environment: string }
  /** An operator lets the mirror deliver everything again, with this epoch in its stamps. */
  | { readonly kind: 'take-back'; readonly epoch: number }
  /** An operator accepts that the abandoned objects stay as they are. */
  | { readonly kind: 'forget' };

const kinds = ['fence', 'abandon', 'take-back', 'forget'] as const satisfies CustodyChange['kind'][];

/** Writes the index of the kind in one byte, and then its field. */
export function writeCustodyChange(writer: ByteWriter, change: CustodyChange): void {
  writer.u8(kinds.indexOf(change.kind));
  if (change.kind === 'abandon') writer.text(change.environment);
  else if (change.kind !== 'forget') writer.varint(change.epoch);
}

export function readCustodyChange(reader: ByteReader): CustodyChange {
  const kind = kinds[reader.u8()];
  if (kind === undefined) throw new MalformedBytes('an unknown change of the custody of a mirror');
  if (kind === 'abandon') return { kind, environment: reader.text() };
  return kind === 'forget' ? { kind } : { kind, epoch: reader.varint() };
}
