import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import { folderOf } from '../../compat/packed-build.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { runProgram } from '../../kit/program.ts';
import { cliCommand } from '../../kit/user.ts';
import { sourceHash } from '../../support/go-build.ts';
import { go } from '../../support/go-checks.ts';
import { cachedToolAsync } from '../../support/tool-cache.ts';
import { secret, Workspace } from './workspace.ts';

/** The code blocks of a section of the manual. */
export function examples(heading: string): string[] {
  const section = readFileSync('docs/environments/terraform.md', 'utf8').split(`\n## ${heading}\n`)[1]!.split('\n## ')[0]!;
  return [...section.matchAll(/^```\w+\n([\s\S]*?)^```/gm)].map(([, block]) => block!);
}

/** By default, short programs in Go spend much of their time in the garbage collector. */
const fewCollections = { GOGC: '400' } as const;

const preamble = `
terraform {
  required_providers { envcli = { source = "env-cli.invalid/env-cli/envcli" } }
}
variable "secret" {
  type      = string
  ephemeral = true
  default   = null
}`;

/** A home folder with the installed provider, and three members with TLS and access control. */
export interface Machine extends Cluster {
  readonly ca: string;
  emptyWorkspace(): Workspace;
  /** An initialized workspace with `var.secret`. Its identity is the service `team`, with a role for the folder of this name. */
  workspace(team: string, role: string): Promise<Workspace>;
}

/** `tofu` starts `terraformProgram`, which is the path of Terraform or of OpenTofu. An `existing` cluster needs `access` and `http`. */
export async function useMachine(terraformProgram: string, existing?: Cluster): Promise<Machine> {
  const home = await useProviderHome();
  symlinkSync(terraformProgram, join(home, 'tofu'));
  const cluster = existing ?? (await useCluster({ members: 3, access: true, http: true }));
  const { admin, client, origins, pem } = cluster;
  const variables = { ...admin.env, NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? '' };
  const words = [...Object.entries(variables).map((pair) => pair.join('=')), ...cliCommand];
  writeIn(home, 'env-cli', `#!/bin/sh\nexec env '${words.join("' '")}' "$@"\n`, 0o755);

  const emptyWorkspace = (env: Readonly<Record<string, string>> = {}): Workspace =>
    new Workspace(useFolder(), {
      HOME: home,
      PATH: [home, process.env['PATH']].join(delimiter),
      CHECKPOINT_DISABLE: '1',
      TF_INPUT: '0',
      TF_CLI_ARGS: '-no-color',
      ...fewCollections,
      ...env,
    });
  return {
    ...cluster,
    ca: readFileSync(pem('ca'), 'utf8'),
    emptyWorkspace,
    async workspace(team, role) {
      await admin.run(`access grant service:default/${team} ${role} ${team}/`);
      const workspace = emptyWorkspace({
        ENV_CLI_URL: origins.join(','),
        ENV_CLI_CA: pem('ca'),
        ENV_CLI_TOKEN: (await client.identities.createToken(team)).token,
        TF_VAR_secret: secret,
      });
      workspace.write(preamble, 'preamble.tf');
      await workspace.run('tofu init');
      return workspace;
    },
  };
}

/** Returns a home folder with the provider of this clone or of a packed build. It is built once for each state of the sources. */
export async function useProviderHome(build?: string): Promise<string> {
  const script = examples('Install')[0]!;
  const sources = build === undefined ? ['sdk/terraform', 'sdk/go'].map(sourceHash) : [build];
  const installed = await cachedToolAsync('terraform-provider', [await go('.', 'version'), script, ...sources], async (HOME) => {
    const caches = JSON.parse(await go('.', 'env', '-json', 'GOENV', 'GOCACHE', 'GOPATH', 'GOMODCACHE')) as Record<
      string,
      string
    >;
    await runProgram(['sh', '-ec', script], {
      cwd: build === undefined ? copyOfSources() : folderOf(build),
      // Without symbols, the provider links faster, and each command of Terraform hashes a smaller file.
      env: { ...process.env, ...caches, ...fewCollections, GOFLAGS: '-ldflags=-s', HOME },
    });
  });
  const home = useFolder();
  mkdirSync(join(home, '.terraform.d'));
  symlinkSync(join(installed, '.terraform.d/plugins'), join(home, '.terraform.d/plugins'));
  return home;
}

/** Copies the files that a clone has. */
function copyOfSources(): string {
  const clone = useFolder();
  const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', 'sdk'], { encoding: 'utf8' });
  for (const file of files.trim().split('\n')) cpSync(file, join(clone, file));
  return clone;
}
