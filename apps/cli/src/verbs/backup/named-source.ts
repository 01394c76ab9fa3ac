import { ClusterFolder } from '../cluster/machines/cluster-folder.ts';
import { FolderBackups } from '../cluster/machines/folder-backups.ts';
import type { SourceOptions } from './stored-backups.ts';

/** The folder of a cluster stands for its `backup.url`, with the credentials of its members. */
export function sourceNamed(name: string): readonly [location: string, options: SourceOptions] {
  if (!ClusterFolder.isAt(name)) return [name, {}];
  const backups = new FolderBackups(ClusterFolder.open(name));
  return [backups.url(), backups.sourceOptions()];
}
