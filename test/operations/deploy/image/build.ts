import { join, resolve } from 'node:path';

import { DockerEngine, dockerOrSkip } from '../../../support/docker-engine.ts';
import { importBaseImages } from './base-images.ts';

export const buildMsMax = 1_200_000;

/**
 * Provides all that `docker build` needs: the base images, and the folder `sources` beside the engine. It is a copy of the working
 * tree, because other suites create and delete files there.
 */
export async function prepareBuild(engine: DockerEngine): Promise<void> {
  await engine.sh(
    `mkdir sources
    git -C "$CLONE" ls-files -z --cached --others --exclude-standard >listed
    tar -c -C "$CLONE" --ignore-failed-read --null --files-from=- <listed | tar -x -C sources`,
    { CLONE: resolve(), HOME: process.env['HOME'] },
  );
  await importBaseImages(engine, join(engine.folder, 'sources'));
}

/** Builds deploy/Containerfile, and writes the image to a file in the format of `docker save`. */
export async function saveImage(path: string, tags: readonly string[]): Promise<void> {
  const root = dockerOrSkip();
  if (root === null) throw new Error('Docker is not available');
  const engine = await DockerEngine.start(root, 'bridges');
  try {
    await prepareBuild(engine);
    await engine.sh(
      `docker build -f sources/deploy/Containerfile -t ${tags.join(' -t ')} sources
      docker save --output "$FILE" ${tags.join(' ')}`,
      { FILE: path },
    );
  } finally {
    await engine.stop();
  }
}
