import assert from 'node:assert/strict';
import { join } from 'node:path';

import { beforeAll } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { goMissing } from '../../support/go-checks.ts';
import { type Machine, useMachine } from './machine.ts';
import { secret } from './workspace.ts';

export const requirements = { tofu: 'opentofu=1.11.5', terraform: 'terraform=1.15.5' } as const;

export let machine: Machine;

export const cli = async (line: string, stdin = ''): Promise<string> => (await machine.admin.run(line, { stdin })).stdout.trim();
export const resource = (type: string, label: string, ...lines: readonly string[]): string =>
  `resource "envcli_${type}" "${label}" {\n${lines.join('\n')}\n}\n`;
export const environment = (name: string, ...lines: readonly string[]): string =>
  resource('environment', name.split('/')[1]!, `name = "${name}"`, ...lines);
export const variables = (name: string, ...lines: readonly string[]): string =>
  resource('variables', 'it', `environment = "${name}"`, ...lines);
export const key = (version: number): string => `secrets_wo = { KEY = var.secret }\nsecret_versions = { KEY = ${version} }`;

/** The values of an environment, with a word in place of the secret. */
export async function valuesOf(name: string): Promise<unknown> {
  return JSON.parse(await cli(`export ${name} --reveal -o json`), (_, value: unknown) =>
    typeof value === 'string' ? value.replace(secret, 'SECRET') : value,
  );
}

export async function revisionOf(name: string): Promise<number> {
  return (await machine.client.environments.get(name)).environment.modifyRevision;
}

/** Runs `tests` on a machine with this program and the provider. */
export function describeProvider(program: keyof typeof requirements, tests: () => void): void {
  const installed = condaPrograms(requirements[program]);
  describeWhere(`the provider with ${program}`, 'missing' in installed ? installed.missing : goMissing, () => {
    beforeAll(async () => {
      assert.ok('bin' in installed);
      machine = await useMachine(join(installed.bin, program));
    }, 900_000);
    tests();
  });
}
