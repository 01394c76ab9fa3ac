import type { ClusterFolder, FolderEdits } from '../../../cluster-folder/cluster-folder.ts';
import { unitName } from '../../../cluster-folder/member-configuration.ts';
import type { Package } from '../wanted-state.ts';

export interface MergedUnit {
  readonly text: string;
  /** The settings that both the user and the other version have changed. They keep the value of the user. */
  readonly conflicts: readonly string[];
}

/** A setting that can occur several times includes the name of its item. */
function settingOf(line: string): string {
  return /^(?:Environment=[^=]+|LoadCredential=[^:]+|EnvironmentFile=.*|\w+(?==))/.exec(line)?.[0] ?? line;
}

/** Makes the changes between the units of two versions in the unit of the user. */
export function mergeUnit(own: string, from: string, to: string): MergedUnit {
  if (own === from) return { text: to, conflicts: [] };
  const [ownLines, before, after] = [own.split('\n'), from.split('\n'), to.split('\n')];
  const edited = [...ownLines.filter((line) => !before.includes(line)), ...before.filter((line) => !ownLines.includes(line))];
  const lines = ownLines.filter((line) => !before.includes(line) || after.includes(line));
  const conflicts: string[] = [];
  let place = 0;
  for (const line of after.filter((each) => each !== '')) {
    if (lines.includes(line)) place = lines.indexOf(line) + 1;
    else if (before.includes(line)) continue;
    else if (edited.map(settingOf).includes(settingOf(line))) conflicts.push(settingOf(line));
    else lines.splice(place++, 0, line);
  }
  return { text: lines.join('\n'), conflicts };
}

export function unitOf({ files }: Package): string {
  return String(files[`deploy/${unitName}`]);
}

/** The units of all members for another package. `from` is the unit of the version from which they come. */
export function unitEdits(folder: ClusterFolder, from: string, wanted: Package): { edits: FolderEdits; notes: string[] } {
  const edits: Record<string, string> = {};
  const notes: string[] = [];
  for (const { name } of folder.members) {
    const file = `${name}/${unitName}`;
    // After a rollback, the member still needs its variables.
    const origin = folder.has(`${name}/member.env`) ? from.replace(/^EnvironmentFile=.*\n/m, '') : from;
    const { text, conflicts } = mergeUnit(folder.read(file), origin, unitOf(wanted));
    edits[file] = text;
    if (conflicts.length > 0)
      notes.push(`${file} keeps your ${conflicts.join(', ')}. Version ${wanted.version} has other values.`);
  }
  return { edits, notes };
}
