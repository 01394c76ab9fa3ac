import type { SourceOptions } from '../../backups/stored-backups.ts';
import { ClusterFolder } from '../../cluster-folder/cluster-folder.ts';
import { FolderBackups } from '../../cluster-folder/folder-backups.ts';

/** The folder of a cluster stands for its `backup.url`, with the credentials of its members. */
export function sourceNamed(name: string): readonly [location: string, options: SourceOptions] {
  if (!ClusterFolder.isAt(name)) return [name, {}];
  const backups = new FolderBackups(ClusterFolder.open(name));
  return [backups.url(), backups.sourceOptions()];
}
