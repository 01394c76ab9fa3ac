import { chmodSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { eventually } from '@env-cli/support/testing';

import { DockerEngine, dockerOrSkip } from '../../support/docker-engine.ts';
import { hashicorpOrSkip } from '../../support/hashicorp-servers.ts';

const waitMs = 180_000;

/** A Docker engine with the image `env-cli:test`, certificates and a master key. Its network has only loopback addresses. */
export class IsolatedMachine {
  readonly engine: DockerEngine;
  readonly folder: string;
  readonly #env: NodeJS.ProcessEnv;

  private constructor(engine: DockerEngine, path: readonly string[]) {
    this.engine = engine;
    this.folder = engine.folder;
    this.#env = {
      PATH: [...path, resolve('node_modules/.bin'), process.env['PATH']].join(':'),
      DEPLOY: resolve('deploy'),
      ENV_CLI_ENDPOINT: '127.0.0.1:7371',
      ENV_CLI_CA: 'certs/ca.pem',
      ENV_CLI_CERT: 'certs/user-admin.pem',
      ENV_CLI_KEY: 'certs/user-admin-key.pem',
    };
  }

  /** `image` is a file of `docker save`. */
  static async start(image: string): Promise<IsolatedMachine> {
    const [docker, nomad] = [dockerOrSkip(), hashicorpOrSkip('nomad')];
    if (docker === null || nomad === null) throw new Error('Docker or Nomad is not available');
    const machine = new IsolatedMachine(await DockerEngine.start(docker), [join(docker, 'usr/bin'), nomad]);
    try {
      // Tasks of Nomad run as other users.
      chmodSync(machine.folder, 0o711);
      await machine.engine.sh('docker load --input "$IMAGE"', { IMAGE: image });
      await machine.sh(`env-cli certs create certs --host 127.0.0.1 127.0.0.2 127.0.0.3
        env-cli certs user payments
        for name in master.key cache.key password; do head -c 32 /dev/urandom | base64 > $name; done`);
      return machine;
    } catch (error) {
      await machine.engine.stop();
      throw error;
    }
  }

  /** Runs a script in the folder. Returns both outputs. */
  sh(script: string): Promise<string> {
    return this.engine.sh(script, this.#env);
  }

  /** Repeats a script until it succeeds. */
  until(script: string): Promise<string> {
    return eventually(script, () => this.sh(script), waitMs);
  }
}
