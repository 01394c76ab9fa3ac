import { mkdtempSync, realpathSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import { sh, StartedCluster } from './installation.ts';
import { replayTranscript } from './transcript.ts';

/** An empty prefix for `npm install --global`, and a user who has its programs on the path. */
export class GlobalPrefix {
  readonly folder: string;
  readonly packageFolder: string;
  /** The working directory of the user. It contains no packages. */
  readonly home: string;
  readonly env: NodeJS.ProcessEnv;

  constructor(parent: string, env: NodeJS.ProcessEnv) {
    this.folder = realpathSync(mkdtempSync(join(parent, 'global prefix-')));
    this.packageFolder = join(this.folder, 'lib/node_modules/env-cli');
    this.home = mkdtempSync(join(parent, 'home-'));
    const path = [join(this.folder, 'bin'), env['PATH']].join(delimiter);
    this.env = { ...env, PATH: path, XDG_CONFIG_HOME: this.home, npm_config_prefix: this.folder };
  }

  sh(line: string): string {
    return sh(line, this.home, this.env);
  }

  install(spec: string, flags = ''): void {
    this.sh(`npm install --global --no-audit --no-fund ${flags} '${spec}'`);
  }

  /** Starts a trial cluster in the working directory of `user`, who then calls it. */
  async startFor(user: GlobalPrefix): Promise<StartedCluster> {
    const cluster = await StartedCluster.start(user.home, this.env, ['env-cli']);
    user.env['ENV_CLI_ENDPOINT'] = cluster.clientEnv['ENV_CLI_ENDPOINT'];
    await cluster.ready();
    return cluster;
  }

  /** The session of the README with a new trial cluster of this installation. */
  async session(): Promise<string> {
    const cluster = await this.startFor(this);
    try {
      return replayTranscript(this.home, this.env);
    } finally {
      await cluster.stop();
    }
  }
}
