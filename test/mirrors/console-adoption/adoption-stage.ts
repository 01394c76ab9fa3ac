import { afterAll, beforeEach } from '@jest/globals';

import { type EmulatedAccount, startAccount } from '../../../libs/mirrors/providers/aws/src/testing/emulated-account.ts';
import type { Statement } from '../../../libs/mirrors/providers/aws/src/testing/policy.ts';
import { field } from '../../clients/console/jobs/form.ts';
import { Stage } from '../../clients/console/stage.ts';
import { type Appearances, secretMark, type Visitor } from '../../clients/console/visitor.ts';
import type { Emulator } from '../../support/aws-emulators.ts';
import { EmulatedStore } from '../../support/aws-store.ts';

export const everything: Statement = { Effect: 'Allow', Action: '*', Resource: '*' };

/** A console whose members reach an emulator of Parameter Store. Each test has its own folder in the store and in the cluster. */
export class AdoptionStage {
  readonly stage: Stage;
  account!: EmulatedAccount;
  store!: EmulatedStore;
  /** The name of the mirror, and of both folders. */
  name = '';

  constructor(moto: Extract<Emulator, { python: string }>, members: number, appearances: Appearances) {
    let count = 0;
    this.stage = new Stage(members, appearances, async () => {
      this.account = await startAccount(moto, [everything]);
      this.store = new EmulatedStore(this.account.emulator);
      return {
        env: { ...this.account.memberEnv, AWS_EC2_METADATA_DISABLED: 'true' },
        flags: ['--aws-region=eu-west-1', `--aws-account-id=${this.account.account}`],
      };
    });
    beforeEach(() => {
      this.name = `team${++count}`;
      this.account.proxy.reset();
      this.account.proxy.policy = [everything];
    });
    afterAll(() => this.account.close());
  }

  /** Each value, also a plain one, has the mark that no page and no response may contain. Names that end with `KEY` are encrypted. */
  async seed(...names: readonly string[]): Promise<void> {
    for (const name of names)
      await this.store.putParameter(`/${this.name}/${name}`, secretMark, name.endsWith('KEY') ? 'SecureString' : 'String');
  }

  /** The values, versions and tags in the store. */
  objects(): Promise<Record<string, object>> {
    return this.store.inspect(`/${this.name}`);
  }

  async mirror() {
    return (await this.stage.admin.mirrors.list()).mirrors.find(({ name }) => name === this.name);
  }

  /** The environments of the test, without their folder. */
  async environments(): Promise<string[]> {
    const names: string[] = [];
    for await (const { name } of this.stage.admin.environments.list({ prefix: `${this.name}/`, namesOnly: true }))
      names.push(name.slice(this.name.length + 1));
    return names;
  }

  async cli(line: string, exitCode = 0): Promise<string> {
    return (await this.stage.site.admin.run(line, { exitCode })).stdout;
  }

  /** Opens the dialog, and enters the place of the test. */
  async begin(given?: Visitor): Promise<Visitor> {
    const visitor = given ?? (await this.stage.person('/mirrors'));
    await visitor.push('Adopt a store');
    await field(visitor, 'Name of the mirror').fill(this.name);
    await field(visitor, 'Store').selectOption('aws-ssm');
    await field(visitor, 'Prefix').fill(`/${this.name}/`);
    await field(visitor, 'Folder in the cluster').fill(`${this.name}/`);
    await visitor.page.getByText('More options of the store').click();
    await visitor.tick('High throughput');
    await visitor.page.getByText('More options of the store').click();
    return visitor;
  }
}

/** The cells of a table in the open dialog. */
export async function rowsOf({ page }: Visitor, label: string): Promise<string[][]> {
  const rows = await page.getByRole('dialog').getByRole('group', { name: label }).locator('tbody tr').all();
  return await Promise.all(rows.map((row) => row.locator('td').allTextContents()));
}
