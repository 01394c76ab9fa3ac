import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, jest, test } from '@jest/globals';

import { type EmulatedAccount, startAccount } from '../../libs/mirrors/providers/aws/src/testing/emulated-account.ts';
import { manualPolicy } from '../../libs/mirrors/providers/aws/src/testing/policy.ts';
import { useCluster } from '../kit/cluster.ts';
import { useFolder } from '../kit/folder.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { runProgram } from '../kit/program.ts';
import type { User } from '../kit/user.ts';
import { emulatorOrSkip } from '../support/aws-emulators.ts';
import { describeWhere } from '../support/capability.ts';
import { condaPrograms } from '../support/conda-programs.ts';
import { parameterStore, secretsManager } from './adopted-stores/aws-stores.ts';

jest.setTimeout(900_000);
const moto = emulatorOrSkip('moto');
const installed = condaPrograms('opentofu=1.11.5', 'terraform-provider-aws=6.46.0');

const rounds = [1, 2, 3, 4, 5];
const [ignoreTags] = /^ +ignore_tags .*/m.exec(readFileSync('docs/mirrors/adopt.md', 'utf8'))!;

/** The variables before a round. Each round removes one. */
const namesIn = (round: number) => ['PASSWORD', 'USER', ...rounds.slice(round - 1).map((each) => `OLD_${each}`)];

/** The provider calls only the emulator. Terraform creates the objects, and leaves their values to people. */
function configurationOf({ endpoint, region }: EmulatedAccount, folder: string, setting: string): string {
  return `
terraform {
  required_providers { aws = { source = "registry.terraform.io/hashicorp/aws" } }
}
provider "aws" {
  region                      = "${region}"
  skip_metadata_api_check     = true
  skip_credentials_validation = true
  skip_requesting_account_id  = true
  endpoints {
    ${['iam', 'kms', 'secretsmanager', 'ssm', 'sts'].map((service) => `${service} = "${endpoint}"`).join('\n')}
  }
  ${setting}
}
variable "names" { type = set(string) }
resource "aws_secretsmanager_secret" "all" {
  for_each = var.names
  name     = "${folder}/prod/\${each.key}"
}
resource "aws_ssm_parameter" "all" {
  for_each = var.names
  name     = "/${folder}/prod/\${each.key}"
  type     = "SecureString"
  value    = "first"
  lifecycle { ignore_changes = [value] }
}`;
}

(moto === null ? describe.skip : describe)('with AWS (moto)', () =>
  describeWhere('OpenTofu and mirrors on the same objects', 'missing' in installed ? installed.missing : null, () => {
    let account: EmulatedAccount;
    let admin: User;

    /** Returns a function that applies the configuration of a round. */
    async function initialize(configuration: string): Promise<(round: number) => Promise<string>> {
      assert.ok('bin' in installed);
      const cwd = useFolder();
      const env = { ...account.emulator.clientEnv, HOME: cwd, CHECKPOINT_DISABLE: '1', TF_INPUT: '0', GOGC: '400' };
      const tofu = async (...words: string[]) =>
        (await runProgram([join(installed.bin, 'tofu'), ...words, '-no-color'], { cwd, env })).stdout;
      writeFileSync(join(cwd, 'main.tf'), configuration);
      await tofu('init', `-plugin-dir=${join(installed.bin, '../plugins')}`);
      return (round) => tofu('apply', '-auto-approve', `-var=names=${JSON.stringify(namesIn(round))}`);
    }

    beforeAll(async () => {
      account = closedAtEnd(await startAccount(moto!, manualPolicy({ 'env-cli': 'acme' })));
      ({ admin } = await useCluster({ needs: 'mirrors', env: account.memberEnv }));
    });

    test.each([
      ['without', ''],
      ['with', ignoreTags],
    ])('%s ignore_tags, no write is blocked and no removed secret stays readable in five rounds', async (name, setting) => {
      const command = (line: string) => admin.run(`${line} -n ${name}`);
      const folder = `acme/${name}`;
      const apply = await initialize(configurationOf(account, folder, setting));
      const stores = [
        { mirror: 'secrets', store: secretsManager(account), prefix: `${folder}/`, flags: '--write-interval 0s' },
        { mirror: 'params', store: parameterStore(account), prefix: `/${folder}/`, flags: '--high-throughput' },
      ];
      await apply(1);
      for (const each of namesIn(1)) await stores[0]!.store.put(`${folder}/prod/${each}`, 'first');
      for (const { mirror, store, prefix, flags } of stores) {
        const { stderr } = await command(
          `cloud adopt ${mirror} ${store.flags} --target-prefix ${prefix} ${flags} --into ${mirror}/ --yes`,
        );
        expect(stderr.replaceAll(/\s+/g, ' ')).toContain(ignoreTags.trim());
        await command(`mirror update ${mirror} --delete-brake 100`);
        await command(`mirror wait ${mirror} --timeout 1m`);
      }

      for (const round of rounds) {
        const changedCount = setting === '' ? stores.length * namesIn(round).length : 0;
        expect(await apply(round)).toContain(`0 added, ${changedCount} changed`);
        for (const { mirror, store, prefix } of stores) {
          // The first delivery writes all tags again, so each kind of change must come first in some rounds.
          const changes = [`unset ${mirror}/prod OLD_${round} --yes`, `set ${mirror}/prod PASSWORD=round-${round}`];
          for (const change of round % 2 === 1 ? changes : changes.toReversed()) await command(`${change} --wait mirrored`);
          expect(await store.read(`${prefix}prod/PASSWORD`)).toBe(`round-${round}`);
          await expect(store.read(`${prefix}prod/OLD_${round}`)).rejects.toMatchObject({
            name: expect.stringMatching(/ParameterNotFound|InvalidRequestException/),
          });
        }
        await command('cloud sync check');
      }
    });
  }),
);
