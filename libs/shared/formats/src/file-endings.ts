/** The formats that the ending of a file name can stand for. Files for systemd have no ending of their own. */
export type EndingFormat = 'dotenv' | 'env-file' | 'json' | 'jsonl' | 'yaml' | 'shell' | 'properties';

const formatsByEnding: ReadonlyMap<string, EndingFormat> = new Map([
  ['.env', 'dotenv'],
  ['.env-file', 'env-file'],
  ['.json', 'json'],
  ['.jsonl', 'jsonl'],
  ['.ndjson', 'jsonl'],
  ['.yaml', 'yaml'],
  ['.yml', 'yaml'],
  ['.sh', 'shell'],
  ['.properties', 'properties'],
]);

/** Returns the format for the ending of a file name, in upper or lower case, or null. Readers and writers use the same table. */
export function formatByEnding(path: string): EndingFormat | null {
  return formatsByEnding.get(/\.[^./\\]+$/.exec(path.toLowerCase())?.[0] ?? '') ?? null;
}

/** Returns the name of a format that the program neither reads nor writes, such as `TOML`, or null. */
export function foreignFormatOf(path: string): string | null {
  return /\.(toml|ini|xml|hcl|tfvars|csv|tsv|plist|ps1|bat|cmd|fish)$/i.exec(path)?.[1]?.toUpperCase() ?? null;
}
