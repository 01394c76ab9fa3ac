import type { PropertySection } from '@env-cli/keyspace';
import { ByteReader, ByteWriter } from '@env-cli/support';

import { regionLimits } from './limits.ts';
import { regionNameShape } from './region.ts';
import { list, natural, object, type Of } from './shape.ts';

const markFields = { region: natural, revision: natural };

export const markShape = object(markFields);

/** Names one write in all regions: the number of the region that accepted it, and its revision there. */
export type Mark = Of<typeof markShape>;

export const originShape = object({ ...markFields, regionName: regionNameShape, timeMs: natural });

/** Where and when the state of an environment was written. Only copied states store it. */
export type Origin = Of<typeof originShape>;

/** The last write of one home. With `after`, its writes up to that revision can be missing without being listed as conflicts. */
type LastWrite = Mark & { readonly after?: number };

function lastWriteShape(value: unknown): LastWrite {
  const mark = markShape(value);
  const { after } = value as { readonly after?: unknown };
  return after === undefined ? mark : { ...mark, after: natural(after) };
}

export const lineageShape = list(lastWriteShape, regionLimits.knownRegionsMax);

/** The writes that led to a state of a placement: the last revision of each region that was its home. */
export type Lineage = Of<typeof lineageShape>;

export function isSameMark(a: Mark | null, b: Mark | null): boolean {
  return a?.region === b?.region && a?.revision === b?.revision;
}

export function includesWrite(lineage: Lineage, mark: Mark): boolean {
  return lineage.some(({ region, revision }) => region === mark.region && revision >= mark.revision);
}

/** Whether a region can replace the result of a write without a conflict: the home has seen it, or its author has listed it. */
export function accountsFor(lineage: Lineage, mark: Mark): boolean {
  return includesWrite(lineage, mark) && mark.revision > (lastWriteOf(lineage, mark.region)!.after ?? -1);
}

export function lastWriteOf(lineage: Lineage, region: number): LastWrite | undefined {
  return lineage.find((last) => last.region === region);
}

/** At the limit, the oldest home is forgotten. This can add conflicts, but hides none. */
export function extendLineage(lineage: Lineage, last: LastWrite): Lineage {
  const others = lineage.filter(({ region }) => region !== last.region);
  return [...others, { ...lastWriteOf(lineage, last.region), ...last }].slice(-regionLimits.knownRegionsMax);
}

/** The writes that both lineages include. */
export function commonLineage(a: Lineage, b: Lineage): Lineage {
  return a.flatMap((last) => {
    const other = lastWriteOf(b, last.region);
    if (other === undefined) return [];
    return [{ ...((last.after ?? 0) > (other.after ?? 0) ? last : other), revision: Math.min(last.revision, other.revision) }];
  });
}

export function writeOrigin(writer: ByteWriter, { region, revision, regionName, timeMs }: Origin): ByteWriter {
  return writer.varint(region).varint(revision).text(regionName).varint(timeMs);
}

export function readOrigin(reader: ByteReader): Origin {
  return { region: reader.varint(), revision: reader.varint(), regionName: reader.text(), timeMs: reader.varint() };
}

/** The origin of a copied state. Null if this region wrote the state. */
export function storedOrigin(properties: PropertySection): Origin | null {
  const bytes = properties.get('origin');
  return bytes === null ? null : readOrigin(new ByteReader(bytes));
}

const originWriter = new ByteWriter();

export function withOrigin(properties: PropertySection, origin: Origin): PropertySection {
  return properties.with('origin', writeOrigin(originWriter, origin).take());
}
