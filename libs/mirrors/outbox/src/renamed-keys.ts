import { disabledByOthers, type Hold, isOwnFor, type PlanRequest } from '@env-cli/mirroring';

/**
 * Finds the keys that would make a disabled value readable under a new name. The disabled key stays too, because only its stamp shows the
 * next scan which value that is.
 */
export function renamedKeysOf({ writer, source, observed }: PlanRequest): ReadonlyMap<string, Hold> {
  const kept = new Map<string, Hold>();
  if (source.kind !== 'wanted') return kept;
  for (const { key: old, isDisabled, stamps } of observed.keys) {
    const stamp = stamps.at(-1);
    if (!isDisabled || !isOwnFor(stamp, writer, writer.environment) || source.keys.some(({ key }) => key === old)) continue;
    for (const { key, content } of source.keys) {
      // Some stores keep only the start of the hash.
      if (content.kind !== 'value' || !content.hash.startsWith(stamp.valueHash)) continue;
      if (observed.keys.some((found) => found.key === key && found.valueHash === content.hash)) continue;
      kept.set(key, disabledByOthers(writer)).set(old, disabledByOthers(writer));
    }
  }
  return kept;
}
