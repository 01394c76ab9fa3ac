import { chmodSync, copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';

import { attemptProgram, type Result } from '../../kit/program.ts';
import { bundledMember } from '../../support/cluster.ts';

interface PodSpec {
  readonly containers: readonly {
    readonly command: readonly string[];
    readonly env: readonly { name: string; value: string }[];
    readonly volumeMounts: readonly { name: string; mountPath: string }[];
  }[];
  readonly volumes: readonly {
    readonly name: string;
    readonly persistentVolumeClaim?: { claimName: string };
    readonly secret?: { secretName: string; defaultMode: number; items: readonly { key: string; path: string }[] };
  }[];
}

/**
 * Runs the container of a Job as a process, with its mounts below the new folder `root`. `sources` has the folder of each claim
 * and Secret.
 */
export function runJobPod(jobSpec: unknown, root: string, sources: Readonly<Record<string, string>>): Promise<Result> {
  const { containers, volumes } = (jobSpec as { template: { spec: PodSpec } }).template.spec;
  const { command, env: variables, volumeMounts } = containers[0]!;
  for (const { name, mountPath } of volumeMounts) {
    const { persistentVolumeClaim: claim, secret } = volumes.find((volume) => volume.name === name)!;
    const folder = join(root, mountPath);
    mkdirSync(claim ? dirname(folder) : folder, { recursive: true });
    if (claim) symlinkSync(sources[claim.claimName]!, folder);
    for (const { key, path } of secret?.items ?? []) {
      copyFileSync(join(sources[secret!.secretName]!, key), join(folder, path));
      // Only in a pod does the file belong to another user, so that the process needs the rights of the group.
      chmodSync(join(folder, path), secret!.defaultMode & ~0o070);
    }
  }
  writeFileSync(join(root, 'env-cli-server'), `#!/bin/sh\nexec "${process.execPath}" "${resolve(bundledMember)}" "$@"\n`, {
    mode: 0o755,
  });
  const env = Object.fromEntries(variables.map(({ name, value }) => [name, value.startsWith('/') ? join(root, value) : value]));
  env['PATH'] = [root, process.env['PATH']].join(delimiter);
  return attemptProgram(command, { env });
}
