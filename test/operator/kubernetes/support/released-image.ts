import { releasedCommits, type Release } from '../../../operations/deploy/machines/packages.ts';
import { runProgram } from '../../../kit/program.ts';
import { userEnv } from '../../../manual/readme/installation.ts';
import { cachedToolAsync } from '../../../support/tool-cache.ts';

/** Builds a release from the Git history, and returns the folder with its chart and the programs of its image. */
export function releasedImage(release: Release): Promise<string> {
  const script = `git archive --output "$0/sources.tar" ${releasedCommits[release]}
    cd "$0"
    tar -xf sources.tar
    npm run build
    rm -r sources.tar test`;
  return cachedToolAsync('released-image', [script], (folder) =>
    runProgram(['sh', '-ec', script, folder], { env: userEnv(process.execPath) }),
  );
}
