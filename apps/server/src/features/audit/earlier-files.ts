import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

import { fileKeyOf, type FileIdentity } from './audit-copy.ts';

export interface IdentifiedFile extends FileIdentity {
  readonly path: string;
}

export function earlierFolderOf(auditFolder: string): string {
  return join(auditFolder, 'earlier');
}

export function earlierPathOf(auditFolder: string, file: FileIdentity): string {
  return join(earlierFolderOf(auditFolder), `${fileKeyOf(file)}.jsonl`);
}

/** The files from before a restore, oldest first. They are outside of the member's chain. Throws an error of the file system. */
export function earlierFilesIn(auditFolder: string): IdentifiedFile[] {
  const folder = earlierFolderOf(auditFolder);
  return (existsSync(folder) ? readdirSync(folder) : [])
    .flatMap((name) => {
      const [, createdMs, number] = /^(\d{1,15})-(\d{1,15})\.jsonl$/.exec(name) ?? [];
      return number === undefined ? [] : { path: join(folder, name), createdMs: Number(createdMs), number: Number(number) };
    })
    .toSorted((a, b) => a.createdMs - b.createdMs || a.number - b.number);
}
