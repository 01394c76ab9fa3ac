import { type Federation, type Mark, regionLimits } from '@env-cli/regions';

import { clusterIdIn, decodeToken, encodeToken, type TokenIssuer } from './token-format.ts';

/** The state that a response was created from. */
export interface ReadToken {
  /** The applied log index for each Raft group. There is only group 1. */
  readonly applied: readonly { readonly group: number; readonly index: number }[];
  /** The newest revision of that state. Only other regions compare it. */
  readonly revision: number;
  /** The states of other regions that the client has seen. Absent if there are none. */
  readonly marks?: readonly Mark[];
}

/** The Raft group of all environments. */
export const onlyGroup = 1;

export const noMarks: readonly Mark[] = [];

/** Omits the marks that the state at `appliedIndex` covers. */
export function encodeReadToken(
  issuer: TokenIssuer,
  appliedIndex: number,
  revision: number,
  marks: readonly (Mark & { readonly coveredIndex?: number })[] = noMarks,
): string {
  return encodeToken('read token', issuer, (writer) => {
    writer.varint(1).varint(onlyGroup).varint(appliedIndex).varint(revision);
    for (const mark of marks)
      if (appliedIndex < (mark.coveredIndex ?? Infinity)) writer.varint(mark.region).varint(mark.revision);
  });
}

export function decodeReadToken(issuer: TokenIssuer, text: string, field: string): ReadToken {
  return decodeToken('read token', issuer, text, field, (reader) => {
    const applied = Array.from({ length: Math.min(reader.varint(), 64) }, () => ({
      group: reader.varint(),
      index: reader.varint(),
    }));
    const revision = reader.varint();
    if (reader.remaining === 0) return { applied, revision };
    const marks: Mark[] = [];
    while (reader.remaining > 0 && marks.length < regionLimits.regionsMax)
      marks.push({ region: reader.varint(), revision: reader.varint() });
    return { applied, revision, marks };
  });
}

/** The lowest applied index of the group that satisfies the token. 0 if the token does not name the group. */
export function requiredIndex(token: ReadToken, group: number): number {
  return token.applied.find((seen) => seen.group === group)?.index ?? 0;
}

/** What a read needs to satisfy a token of this cluster, or of another region of its federation. */
export function needOfToken(
  issuer: TokenIssuer,
  federation: Federation | null,
  text: string,
  field: string,
): { readonly appliedIndex: number; readonly marks: readonly Mark[] } {
  const id = federation && clusterIdIn(text);
  const other = federation?.regions.find(({ name, clusterId }) => clusterId === id && name !== federation.name);
  if (other === undefined) {
    const token = decodeReadToken(issuer, text, field);
    return { appliedIndex: requiredIndex(token, onlyGroup), marks: token.marks ?? noMarks };
  }
  const { revision, marks = noMarks } = decodeReadToken(
    { clusterId: Buffer.from(other.clusterId, 'hex'), epoch: other.clusterEpoch },
    text,
    field,
  );
  return { appliedIndex: 0, marks: [...marks, { region: other.number, revision }] };
}
