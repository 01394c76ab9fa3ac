import type { Visibility } from '@env-cli/provider-registry';
import { shellWord } from '@env-cli/support';

import { listBackups } from '../../backups/stored-backups.ts';
import type { Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { type Column, formatTable } from '../../output/table.ts';
import { formatCount, formatSize, formatTime, oneLine } from '../../output/text.ts';
import { sourceNamed } from './named-source.ts';

const columns: readonly Column[] = [{ title: 'NAME' }, { title: 'TAKEN' }, { title: 'SIZE', align: 'right' }];

/** `env-cli backup list LOCATION`. */
export async function list(invocation: Invocation, argument: string, which: Visibility): Promise<void> {
  const [location, options] = sourceNamed(argument);
  const backups = (await listBackups(invocation, location, options, which)).map(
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
  const rows = backups.map(({ name, takenAt, bytes }) => [name, formatTime(takenAt), formatSize(bytes)]);
  const { io } = invocation;
  if (rows.length > 0) await printData(io, formatTable(columns, rows, invocation));
  else await printMessage(io, `${oneLine(location)} contains no ${which === 'hidden' ? 'hidden' : 'scheduled'} backup.`);
  if (which === 'hidden') {
    const [newest] = backups;
    if (newest !== undefined)
      await printMessage(io, `A drill or a restore takes the URL of a hidden backup, such as --from ${shellWord(newest.url)}`);
    return;
  }
  // The right to list versions is optional.
  const { length } = await listBackups(invocation, location, options, 'hidden').catch(() => []);
  if (length > 0)
    await printMessage(
      io,
      `The bucket keeps ${formatCount(length, 'deleted backup')}. See 'env-cli backup list --hidden ${shellWord(argument)}'.`,
    );
}
