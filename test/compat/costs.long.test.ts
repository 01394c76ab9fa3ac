import { status } from '@grpc/grpc-js';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { Refused } from '../../libs/mirrors/providers/google/src/testing/fake-google.ts';
import { FakeSecretManager } from '../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { stoppedAtEnd } from '../kit/lifetime.ts';
import { emulatorOrSkip, RunningEmulator } from '../support/aws-emulators.ts';
import { UpgradedMember } from './upgraded-member.ts';

const moto = emulatorOrSkip('moto');
const testMs = 300_000;

type Costs = { readonly mirrors: readonly { mirror: string; provider: string; lines: readonly { item: string }[] }[] };
const itemsOf = ({ mirrors }: Costs) =>
  mirrors.map(({ mirror, provider, lines }) => [mirror, provider, lines.map(({ item }) => item)]);

(moto === null ? describe.skip : describe)('the current command line at a member of 0.5.0', () => {
  let member: UpgradedMember;
  let google: FakeSecretManager;
  const cli = (line: string) => member.kit.admin.attempt(`${line} --timeout 2m`);

  beforeAll(async () => {
    const aws = stoppedAtEnd(await RunningEmulator.start(moto!));
    google = stoppedAtEnd(await FakeSecretManager.start());
    member = await UpgradedMember.start('level-5-5b21c1f', {
      env: {
        ...aws.clientEnv,
        AWS_EC2_METADATA_DISABLED: 'true',
        CLOUDSDK_API_ENDPOINT_OVERRIDES_SECRETMANAGER: `http://127.0.0.1:${google.port}`,
        METADATA_SERVER_DETECTION: 'none',
      },
      flags: ['--aws-region=eu-west-1', `--aws-account-id=${aws.account}`, '--gcp-project-id=test-project'],
    });
    for (const line of [
      'create big',
      'create shop',
      `set big A=1 B=${'x'.repeat(5_000)}`,
      'set shop A=1 B=2',
      `mirror create files --file ${member.kit.folder}/files`,
      'mirror create google --gcp-secret-manager --layout per-variable --prefix shop',
      'mirror create large --aws-ssm --target-prefix /large/ --prefix big',
      'mirror create small --aws-ssm --target-prefix /small/ --prefix shop',
      'mirror wait --timeout 2m',
    ])
      await member.present(line);
  });

  test(
    'cloud cost estimates the items that 0.5.0 shows, and cloud advise has no advice',
    async () => {
      const { exitCode, stdout, stderr } = await cli('cloud cost -o json');
      expect([exitCode, stderr]).toEqual([0, expect.stringContaining('The members have an earlier version.')]);
      const costs = JSON.parse(stdout);
      expect(itemsOf(costs)).toEqual(itemsOf(JSON.parse(await member.released('cloud cost -o json --timeout 2m'))));
      const sums = [0, 0.12 + (2 * 4_383 * 0.03) / 10_000, 0.05 + (4_383 * 0.05) / 10_000, 0];
      expect(costs).toMatchObject({ currency: 'USD', mirrors: sums.map((usd) => ({ usd: expect.closeTo(usd, 6) })) });
      expect(costs.mirrors[1].lines).toMatchObject([{ basis: 'assumed' }, { basis: 'assumed' }]);
      expect(JSON.parse(await member.present('cloud advise -o json --timeout 2m'))).toMatchObject({
        currency: 'USD',
        advice: [],
      });
    },
    testMs,
  );

  test(
    'a store that fails hides no other, and ends the command with the exit code of 0.5.0',
    async () => {
      google.before = () => {
        throw new Refused(status.PERMISSION_DENIED, 'denied');
      };
      const { exitCode, stdout } = await cli('cloud cost -o json');
      expect(JSON.parse(stdout)).toMatchObject({ mirrors: [{}, {}, {}], failed: [{ mirror: 'google' }], complete: false });
      expect(exitCode).not.toBe(0);
      await member.released('cloud cost --timeout 2m', exitCode);
    },
    testMs,
  );
});
