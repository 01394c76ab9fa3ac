/** Bytes of each unit of a size, the largest first. */
export const sizeUnitsBytes = { TiB: 2 ** 40, GiB: 2 ** 30, MiB: 2 ** 20, KiB: 2 ** 10, B: 1 } as const;

/** Parses a whole number with a unit, such as `64MiB`. Returns bytes, or null if the string is not a size or the result would not be exact. */
export function parseSizeBytes(text: string): number | null {
  const [, count, unit] = /^(\d{1,15})([KMGT]iB|B)$/.exec(text) ?? [];
  const bytes = Number(count) * sizeUnitsBytes[unit as keyof typeof sizeUnitsBytes];
  return Number.isSafeInteger(bytes) ? bytes : null;
}
