import type { Stamp } from '@env-cli/mirroring';
import { type StampField, stampFieldsOf, stampsOf } from '@env-cli/provider-common';

/** The stamp follows the description of other programs. */
const stampStart = 'env-cli mirror ';
const stampPattern = new RegExp(`${stampStart}(\\{.*?\\})(?: writing$)?`);

export function documentOf(stamp: Stamp, before: Stamp | null): string {
  return `${stampStart}${JSON.stringify(stampFieldsOf(stamp, before))}`;
}

/** The stamps in a description. Other texts contain none. */
export function stampsIn(description: string): readonly Stamp[] {
  const [, json = ''] = stampPattern.exec(description) ?? [];
  try {
    const fields = JSON.parse(json) as Partial<Record<StampField, unknown>>;
    return stampsOf((name) => (typeof fields[name] === 'string' ? fields[name] : ''));
  } catch {
    return [];
  }
}

/** The part of a description that other programs wrote. */
export function withoutStamp(description: string): string {
  return description.replace(stampPattern, '');
}
