import type { DockerEngine } from '../../../support/docker-engine.ts';
import { buildEnvCliRun } from '../../../support/env-cli-run.ts';

/**
 * Gives the engine an image that has only `/usr/local/bin/env-cli-run`, because a build of deploy/Containerfile takes minutes.
 * container.long.test.ts checks that the real image has the same file. Needs Go.
 */
export async function importStandIn(engine: DockerEngine, tag = 'env-cli'): Promise<void> {
  await engine.sh(
    `install -D "$PROGRAM" stand-in/usr/local/bin/env-cli-run
    tar -c -C stand-in . | docker import - "$TAG"`,
    { PROGRAM: await buildEnvCliRun(), TAG: tag },
  );
}
