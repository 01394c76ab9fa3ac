/** Fails if folders of the server or of the command line import each other, at any depth. */
import { cyclesIn, sourcesIn } from './folder-cycles.ts';

for (const root of ['apps/server/src', 'apps/cli/src']) {
  const cycles = cyclesIn(sourcesIn(root).imports);
  if (cycles.length === 0) continue;
  process.stderr.write(
    `These imports in ${root} form a cycle. Move the shared code into a lower folder.\n  ${cycles.join('\n  ')}\n`,
  );
  process.exitCode = 1;
}
