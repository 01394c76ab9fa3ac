import { copyFileSync } from 'node:fs';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { describeWhere, missingOf } from '../../../support/capability.ts';
import { buildEnvCliRun } from '../../../support/env-cli-run.ts';
import { goMissing } from '../../../support/go-checks.ts';
import { replaced } from '../../../support/examples.ts';
import { Lab, labMissing } from '../machines/lab.ts';
import { commandOf, examplesOf } from './page.ts';

jest.setTimeout(600_000);

const { prepare, unit, start } = examplesOf('systemd', ['prepare', 'unit', 'start']);
const secret = 'sk_planted_4711';
let lab: Lab;

const sh = (line: string, input?: string): Promise<string> => lab.machine(1).sh(line, input);
const journal = (): Promise<string> => sh('journalctl -o cat -u shop');
const logged = (text: string): Promise<boolean> =>
  eventually(`'${text}' in the journal`, async () => (await journal()).includes(text));
const mainProcess = '/proc/$(systemctl show -P MainPID shop)';
const becomes = (name: string): Promise<boolean> =>
  eventually(`${name} as the main process`, async () => (await sh(`cat ${mainProcess}/comm`)) === `${name}\n`);

// One machine runs both the member and the program. The tests continue with the state of the previous ones.
describeWhere(
  'docs/programs/container-recipes.md with the real systemd',
  labMissing() ?? goMissing ?? missingOf('systemd-creds'),
  () => {
    beforeAll(async () => {
      lab = await Lab.start(1);
      copyFileSync(await buildEnvCliRun(), lab.path('env-cli-run'));
      await lab.sh('env-cli cluster init prod --machines 10.0.0.1 --admin alice && env-cli cluster apply prod');
      // The copy of the token lets a test search for it.
      const steps = replaced(prepare, { '10.0.0.9': '10.0.0.1', '-o connection |': '-o connection | tee connection |' });
      await lab.sh(`set -e\n${steps}env-cli set shop/prod --secret KEY=-`, { stdin: secret });
      await sh('cat >/etc/systemd/system/shop.service', unit);
    });
    afterAll(() => lab?.close());

    test('the unit starts the program as its main process, with the values and without root', async () => {
      expect(await sh('systemd-analyze verify /etc/systemd/system/shop.service 2>&1')).toBe('');
      await sh(replaced(start, { ' -f ': ' ' }));
      await logged('LOG_LEVEL is info');
      await becomes('sleep');
      expect((await sh(`cat ${mainProcess}/environ`)).split('\0')).toContain(`KEY=${secret}`);
      expect(await sh(`stat -c %u ${mainProcess}`)).not.toBe('0\n');
    });

    test('neither the token nor a secret is on the disk, in the journal or in the properties of the unit', async () => {
      const token = (await lab.sh('cat connection')).split('.')[4]!;
      const search = 'grep -rlF -f - /etc /var /root /tmp /run/credentials; :';
      expect(await sh(search, `${token}\n${secret}\n`)).toBe('/run/credentials/shop.service/connection\n');
      const visible = (await journal()) + (await sh('systemctl show shop'));
      expect([token, secret].filter((text) => visible.includes(text))).toEqual([]);
    });

    test('a restart while the cluster is away waits for it, and then gives the program the new value', async () => {
      await lab.sh('env-cli set shop/prod LOG_LEVEL=debug');
      await sh(`systemctl stop env-cli-server && ${commandOf('systemctl restart')}`);
      await becomes('env-cli-run');
      expect(await journal()).not.toContain('LOG_LEVEL is debug');
      await sh('systemctl start env-cli-server');
      await logged('LOG_LEVEL is debug');
    });

    test('a wrong token starts no program, and systemd starts it when the token is replaced', async () => {
      await lab.sh('env-cli set shop/prod LOG_LEVEL=warn && env-cli token create shop/other --for 1d -o connection >other');
      const create = 'env-cli token create shop/web --read shop/prod --for 90d -o connection';
      const encrypt = replaced(commandOf(`${create} |`), { '10.0.0.9': '10.0.0.1' });
      await lab.sh(replaced(encrypt, { [create]: 'cat other' }));
      await sh(commandOf('systemctl restart'));
      await logged('Failed with result');
      expect(await journal()).toMatch(/env-cli-run: .*shop\/other/);
      expect(await journal()).not.toContain('LOG_LEVEL is warn');
      await lab.sh(encrypt);
      await logged('LOG_LEVEL is warn');
    });

    test('with Type=notify, the unit becomes active only when the program has its values', async () => {
      // The sender is a child of the shell, so the unit must accept messages of all its processes.
      const program = `/bin/sh -c 'systemd-notify --ready --status=$$LOG_LEVEL; exec sleep infinity'`;
      const settings = [commandOf('Type=notify'), commandOf('TimeoutStartSec='), 'NotifyAccess=all', 'ExecStart='];
      const lines = ['[Service]', ...settings, `ExecStart=/usr/local/bin/env-cli-run shop/prod -- ${program}`];
      await sh('cat >>/etc/systemd/system/shop.service', `${lines.join('\n')}\n`);
      await sh('systemctl daemon-reload && systemctl stop env-cli-server && systemctl restart --no-block shop');
      await becomes('env-cli-run');
      expect(await sh('systemctl show -P ActiveState shop')).toBe('activating\n');
      await sh('systemctl start env-cli-server && systemctl start shop');
      expect(await sh('systemctl show -P StatusText shop')).toBe('warn\n');
    });
  },
);
