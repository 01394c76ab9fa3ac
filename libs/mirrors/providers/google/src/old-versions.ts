import { upkeepOption } from '@env-cli/provider-common';

import type { GoogleTarget } from './google-target.ts';
import { readAnnotation } from './secret-stamp.ts';
import type { Secret } from './secrets.ts';

/**
 * The old versions that the mirror wrote and has kept, in ascending order. A write stores its stamp first, so the stamp also lists the versions
 * that this write has destroyed. A stamp of 0.5.0 does not say which ones these are.
 */
export function keptVersionsOf(secret: Secret, newest: number): readonly number[] {
  const { oldVersions, keptCount } = readAnnotation(secret);
  const older = oldVersions.filter((number) => number < newest);
  return keptCount === null ? older : older.slice(Math.max(0, older.length + 1 - keptCount));
}

/** The old versions beyond those that a mirror keeps. The newest version counts as a kept one. */
export function surplusOf<T>(oldVersions: readonly T[], keepVersions: number): readonly T[] {
  return oldVersions.slice(0, Math.max(0, oldVersions.length + 1 - keepVersions));
}

/** Whether an update has lowered `keep_versions`, and has shown the effect. Otherwise only a write to an object destroys its old versions. */
export function destroysSurplus({ optionValues }: GoogleTarget): boolean {
  return optionValues[upkeepOption] !== undefined;
}

/** Programs can read a version by its alias, so a mirror never destroys it. */
export function hasAlias({ versionAliases }: Secret, number: number): boolean {
  return Object.values(versionAliases ?? {}).some((aliased) => Number(aliased) === number);
}
