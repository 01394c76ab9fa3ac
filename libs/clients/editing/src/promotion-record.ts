const sourceLabel = 'promote/source';
const revisionLabel = 'promote/revision';
/** With the hash, the value stays within the 63 characters of a label. */
const nameCharactersMax = 50;
const hashDigits = 8;

interface PromotionSource {
  readonly name: string;
  /** The region of the revisions. Empty without a federation. */
  readonly region: string;
  readonly createRevision: number;
  readonly modifyRevision: number;
}

type PromotionRecord =
  | { readonly kind: 'refused'; readonly message: string }
  | {
      readonly kind: 'allowed';
      /** The revision of the source at the last promotion. Null if there was none since its creation. */
      readonly revision: number | null;
      /** The labels that record the present promotion in the target. */
      readonly labels: Readonly<Record<string, string>>;
    };

/** Reads the last promotion from the labels of the target. */
export function promotionRecord(
  source: PromotionSource,
  target: { readonly name: string; readonly labels: Readonly<Record<string, string>> } | null,
  sha256Hex: (content: string) => string,
): PromotionRecord {
  // A label cannot contain a slash, and a revision has a meaning only in its region.
  const name = `${source.name.replaceAll('/', '.').slice(0, nameCharactersMax)}-`;
  const id = name + sha256Hex(`${source.region} ${source.name}`).slice(0, hashDigits);
  const recorded = target?.labels[sourceLabel];
  const revision = recorded === id ? Number(target!.labels[revisionLabel]) : 0;
  const refused = (problem: string): PromotionRecord => ({
    kind: 'refused',
    message: `${problem}, or remove the label ${sourceLabel} of ${target!.name} to start again. Nothing was written.`,
  });
  if (recorded !== id && recorded?.slice(0, -hashDigits) === name)
    return refused('the last promotion ran in another region. Run the command there');
  if (revision > source.modifyRevision)
    return refused(`revision ${revision} of ${source.name} is already promoted. Use a newer state`);
  return {
    kind: 'allowed',
    revision: Number.isSafeInteger(revision) && revision >= source.createRevision ? revision : null,
    labels: { [sourceLabel]: id, [revisionLabel]: String(source.modifyRevision) },
  };
}

/** The source as it was written at the revision of a record. Null without a revision, or if that state was compacted or deleted. */
export async function promotedState<State extends { readonly modifyRevision: number | bigint }>(
  changedAt: number | null,
  readAt: (revision: number) => Promise<State>,
  refusalOf: (error: unknown) => { readonly reason: string | null; readonly metadata: Readonly<Record<string, string>> },
): Promise<State | null> {
  for (let revision = changedAt, isFirst = true; revision !== null; isFirst = false) {
    try {
      const state = await readAt(revision);
      return Number(state.modifyRevision) === changedAt ? state : null;
    } catch (error) {
      const { reason, metadata } = refusalOf(error);
      if (!['COMPACTED', 'REVISION_IN_FUTURE', 'ENVIRONMENT_NOT_FOUND'].includes(reason ?? '')) throw error;
      // A state that was written before the compaction can have lasted beyond it.
      revision = reason === 'COMPACTED' && isFirst ? Number(metadata['oldest']) : null;
    }
  }
  return null;
}

interface PromotedFrom {
  /** Without its folder, if that is the given one. A label has dots in place of slashes, so another folder keeps the dots. */
  readonly source: string;
  readonly revision: string;
  /** All other labels. */
  readonly labels: Readonly<Record<string, string>>;
}

/** Reads the labels that record a promotion. Null without such a record. */
export function promotedFrom(all: Readonly<Record<string, string>>, folder: string): PromotedFrom | null {
  const { [sourceLabel]: id = '', [revisionLabel]: revision, ...labels } = all;
  const name = /^(.+)-[0-9a-f]{8}$/.exec(id)?.[1];
  if (name === undefined || revision === undefined) return null;
  const prefix = folder.replaceAll('/', '.');
  return { source: (name.startsWith(prefix) && name.slice(prefix.length)) || name, revision, labels };
}
