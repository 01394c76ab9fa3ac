import type { Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { type Column, formatTable } from '../../output/table.ts';
import { formatSize, formatTime, oneLine } from '../../output/text.ts';
import { sourceNamed } from './named-source.ts';
import { listBackups } from './stored-backups.ts';

const columns: readonly Column[] = [{ title: 'NAME' }, { title: 'TAKEN' }, { title: 'SIZE', align: 'right' }];

/** `env-cli backup list LOCATION`. */
export async function list(invocation: Invocation, argument: string): Promise<void> {
  const [location, options] = sourceNamed(argument);
  const backups = (await listBackups(invocation, location, options)).map(
    ({ name, url, cluster, revision, takenAtMs, bytes }) => ({
      name,
      url,
      cluster,
      revision,
      takenAt: new Date(takenAtMs),
      bytes,
    }),
  );
  if (await printAsData(invocation, backups)) return;
  if (backups.length === 0) return printMessage(invocation.io, `${oneLine(location)} contains no scheduled backup.`);
  const rows = backups.map(({ name, takenAt, bytes }) => [name, formatTime(takenAt), formatSize(bytes)]);
  await printData(invocation.io, formatTable(columns, rows, invocation));
}
