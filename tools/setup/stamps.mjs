/** Skips steps of the setup and the build whose inputs have not changed. Uses no packages, because it runs before the installation. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Whether the stamp file contains the hash `inputs`. */
export function isCurrent(stamp, inputs) {
  return existsSync(stamp) && readFileSync(stamp, 'utf8') === inputs.copy().digest('hex');
}

/** Runs `work` unless the stamp file shows that it already ran with the same inputs. Work that fails leaves no stamp. */
export async function once(stamp, inputs, work) {
  if (isCurrent(stamp, inputs)) return;
  rmSync(stamp, { force: true });
  await work();
  mkdirSync(dirname(stamp), { recursive: true });
  writeFileSync(stamp, inputs.digest('hex'));
}

/** Returns all files in a folder, sorted by path. Does not enter folders with the names in `skipped`. */
export function filesUnder(folder, skipped = []) {
  return readdirSync(folder, { withFileTypes: true })
    .flatMap((entry) => {
      if (entry.isDirectory()) return skipped.includes(entry.name) ? [] : filesUnder(join(folder, entry.name), skipped);
      return entry.isFile() ? [join(folder, entry.name)] : [];
    })
    .toSorted((a, b) => (a < b ? -1 : 1));
}
