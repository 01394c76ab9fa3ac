import type { Stamp } from '@env-cli/mirroring';
import { encodeUtf8 } from '@env-cli/support';

/**
 * Variables with this prefix describe the variables of a mirror in a workload. Each mirror and environment has its own, so that a workload can have
 * several.
 */
export const markerPrefix = 'ENV_CLI_MIRROR_';

/** Number of characters after {@link markerPrefix}. */
export const markerHashLength = 8;
/** Namespace and name of a mirror, with the `/` between them. */
const mirrorBytesMax = 129;
/** The versions of most platforms are shorter. */
const versionBytesMax = 64;

/** A revision of an environment, and the first half of the keyed hash of its content. */
export interface MarkedContent {
  readonly revision: number;
  readonly hash: string;
}

/** What a mirror knows about a workload. It is in a variable, so that variables and stamp change in one write. */
export interface WorkloadMarker {
  readonly stamp: Stamp;
  /** The variables of the mirror, sorted. */
  readonly names: readonly string[];
  /** Those of them that the workload had before the mirror. A withdrawal keeps them. */
  readonly kept: readonly string[];
  /** Variables whose values of other owners the write replaced. A rollback cannot restore them, and keeps the new values. */
  readonly overwritten: readonly string[];
  /** As in `WorkloadContent`. */
  readonly attributes: string;
  /** The version of the workload that the write replaced. */
  readonly replaced: string;
  /** The time of the write, in milliseconds since 1970. */
  readonly writtenMs: number;
  /** The content before the write, for a rollback. Null: the mirror had not written the workload, or the content is a rollback. */
  readonly before: MarkedContent | null;
  /** The content that the write rolled back. Null: the write is not a rollback. */
  readonly failed: MarkedContent | null;
}

/** Identifies a content in a marker. Half of the hash keeps the variable short. */
export function markedContentOf({ revision, valueHash }: Stamp): MarkedContent {
  return { revision, hash: valueHash.slice(0, 32) };
}

/** The value of a marker, as text that a person can read: `environment=shop/payments revision=12 …`. */
export function markerText(marker: WorkloadMarker): string {
  const { stamp, names, kept, overwritten, attributes, replaced, writtenMs, before, failed } = marker;
  const fields = [
    ['environment', stamp.environment],
    ['revision', String(stamp.revision)],
    ['mirror', stamp.mirror],
    ['cluster', stamp.clusterId],
    ['epoch', String(stamp.epoch)],
    ['hash', stamp.valueHash],
    ['names', names.join(',')],
    ['kept', kept.join(',')],
    ['overwritten', overwritten.join(',')],
    ['secrets', attributes],
    ['replaced', encodeURIComponent(replaced)],
    ['written', String(writtenMs)],
    ['before', contentText(before)],
    ['failed', contentText(failed)],
  ] as const;
  return fields
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
}

/**
 * The size of a marker and its name in bytes, for platforms that limit all variables together. It is an upper bound for workloads that had none of
 * the variables before the mirror.
 */
export function markerBytesOf(environment: string, names: readonly string[]): number {
  const revision = Number.MAX_SAFE_INTEGER;
  const text = markerText({
    stamp: {
      clusterId: '0'.repeat(32),
      epoch: revision,
      mirror: 'm'.repeat(mirrorBytesMax),
      environment,
      revision,
      valueHash: '0'.repeat(64),
    },
    names,
    kept: [],
    overwritten: [],
    attributes: '0'.repeat(64),
    replaced: 'v'.repeat(versionBytesMax),
    writtenMs: revision,
    before: { revision, hash: '0'.repeat(32) },
    failed: null,
  });
  return markerPrefix.length + markerHashLength + encodeUtf8(text).length;
}

/** Reads {@link markerText}. Null for another text: then no mirror owns the variables. */
export function markerOf(text: string | null | undefined): WorkloadMarker | null {
  const fields = new Map([...(text ?? '').matchAll(/(\S+?)=(\S+)/g)].map(([, name = '', value = '']) => [name, value]));
  const field = (name: string) => fields.get(name) ?? '';
  const list = (name: string) => (field(name) === '' ? [] : field(name).split(','));
  const revision = Number(field('revision'));
  const epoch = Number(field('epoch'));
  const required = [field('environment'), field('mirror'), field('cluster'), field('hash'), field('epoch')];
  if (required.includes('') || !Number.isSafeInteger(revision) || !Number.isSafeInteger(epoch)) return null;
  return {
    stamp: {
      clusterId: field('cluster'),
      epoch,
      mirror: field('mirror'),
      environment: field('environment'),
      revision,
      valueHash: field('hash'),
    },
    names: list('names'),
    kept: list('kept'),
    overwritten: list('overwritten'),
    attributes: field('secrets'),
    replaced: decoded(field('replaced')),
    writtenMs: Number(field('written')) || 0,
    before: contentOf(field('before')),
    failed: contentOf(field('failed')),
  };
}

function contentText(content: MarkedContent | null): string {
  return content === null ? '' : `${content.revision}:${content.hash}`;
}

function contentOf(text: string): MarkedContent | null {
  const [, revision, hash] = /^(\d{1,16}):([0-9a-f]+)$/.exec(text) ?? [];
  return revision === undefined || hash === undefined ? null : { revision: Number(revision), hash };
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return '';
  }
}
