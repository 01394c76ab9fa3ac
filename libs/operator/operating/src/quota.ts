const mebibyte = 2 ** 20;
/** The quota of a new cluster, and the range that members accept. */
const quotaBytesDefault = 8_192 * mebibyte;
const quotaBytesMin = 16 * mebibyte;
const quotaBytesMax = 32_768 * mebibyte;
/** The state file can be twice as large as the state. This share gives the default volume the default quota. */
const volumeShare = 0.4;
/** The space for the log, the reserve and the margin of a backup, which matters on small volumes. */
const overheadBytes = 256 * mebibyte;
/** A lower quota must leave this much growth, so that it neither refuses writes nor raises an alarm at once. */
const growthFactorMin = 1.5;

export interface QuotaFacts {
  /** The size of the smallest volume of a member. */
  readonly volumeBytes: number;
  readonly stateBytes: number;
  readonly quotaBytes: number;
  /** The quota that the operator set last. Null if it has set none. */
  readonly recordedBytes: number | null;
}

export interface QuotaDecision {
  /** `follow`: the quota becomes `fittingBytes`. The other kinds leave it as it is. */
  readonly kind: 'follow' | 'set-by-administrator' | 'state-too-large';
  readonly fittingBytes: number;
}

/** Fits the quota to the volumes, so that the cluster refuses writes before a full disk stops its members. */
export function quotaDecision({ volumeBytes, stateBytes, quotaBytes, recordedBytes }: QuotaFacts): QuotaDecision {
  const heldBytes = Math.min(volumeBytes * volumeShare, (volumeBytes - overheadBytes) / 2, quotaBytesMax);
  const fittingBytes = Math.max(quotaBytesMin, Math.floor(heldBytes / mebibyte) * mebibyte);
  if (quotaBytes === fittingBytes) return { kind: 'follow', fittingBytes };
  if (quotaBytes !== (recordedBytes ?? quotaBytesDefault)) return { kind: 'set-by-administrator', fittingBytes };
  const wouldLock = fittingBytes < quotaBytes && stateBytes * growthFactorMin > fittingBytes;
  return { kind: wouldLock ? 'state-too-large' : 'follow', fittingBytes };
}
