import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';

import { writeBusyboxImage } from '../../../operator/kubernetes/real-node/images.ts';
import { missingOf, rootMissing } from '../../../support/capability.ts';
import { condaPrograms } from '../../../support/conda-programs.ts';
import { DockerEngine, dockerOrSkip } from '../../../support/docker-engine.ts';
import { goMissing } from '../../../support/go-checks.ts';
import { examplesOf } from './page.ts';

export const shopMissing: string | null = rootMissing ?? goMissing ?? missingOf('git', 'micromamba');
export const composeExamples: Record<'prepare' | 'dockerfile' | 'file' | 'start', string> = examplesOf('Compose', [
  'prepare',
  'dockerfile',
  'file',
  'start',
]);

/** A Docker engine with Compose, and the folder `~/shop` with the Dockerfile of docs/programs/container-recipes.md. */
export class Shop {
  readonly engine: DockerEngine;

  private constructor(engine: DockerEngine) {
    this.engine = engine;
  }

  static async start(composeFile: string): Promise<Shop> {
    const plugin = condaPrograms('docker-compose=5.5.1');
    if ('missing' in plugin) throw new Error(plugin.missing);
    const { dockerfile } = composeExamples;
    const programs = dockerOrSkip()!;
    const engine = await DockerEngine.start(programs, 'bridges');
    try {
      writeBusyboxImage(engine.folder, join(programs, 'bin/busybox'));
      const script = 'docker load -i busybox.tar; mkdir -p .docker/cli-plugins; ln -s "$BIN/docker-compose" .docker/cli-plugins';
      await engine.sh(script, { BIN: plugin.bin });
      // The example copies only the CAs from this image.
      await engine.sh('tar -ch -C / etc/ssl/certs/ca-certificates.crt | docker import - alpine:3');
      mkdirSync(join(engine.folder, 'shop'));
      writeFileSync(join(engine.folder, 'shop/Dockerfile'), dockerfile);
      writeFileSync(join(engine.folder, 'shop/compose.yaml'), composeFile);
      return new Shop(engine);
    } catch (error) {
      await engine.stop();
      throw error;
    }
  }

  /** Runs a script in a folder of the engine. Returns both outputs. */
  sh(script: string, folder = 'shop'): Promise<string> {
    // Compose would otherwise ask for a newer API than this engine has.
    return this.engine.sh(`cd ${folder}\n${script}`, { DOCKER_API_VERSION: '1.41', COMPOSE_PROGRESS: 'quiet' });
  }

  /** A field of the container of the program. */
  inspect(field: string): Promise<string> {
    return this.sh(`docker inspect --format '{{.${field}}}' $(docker compose ps -aq)`);
  }

  /** Waits until the log of the container contains this text, and returns the log. */
  logWith(text: string): Promise<string> {
    return eventually(`'${text}' in the log`, async () => {
      const log = await this.sh('docker compose logs');
      return log.includes(text) && log;
    });
  }
}
