import { readFileSync } from 'node:fs';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { fakeSlack, Receiver, urlSecret } from '../../clients/notify/receivers.ts';
import { describeWhere } from '../../support/capability.ts';
import { jobMsMax } from './key-jobs.ts';

const blocks = [...readFileSync('docs/environments/notifications.md', 'utf8').matchAll(/```sh\n([^`]+)/g)].map(
  ([, lines]) => lines!,
);
const blockWith = (words: string): string => `set -e\n${blocks.find((block) => block.includes(words))!}`;

describeWhere('the notifier of docs/environments/notifications.md under systemd', labMissing(), () => {
  let lab: Lab;
  let receiver: Receiver<ReturnType<typeof fakeSlack>>;
  beforeAll(async () => {
    lab = await Lab.start(1);
    receiver = await Receiver.start(fakeSlack, lab.ownHost);
    await lab.sh('env-cli cluster init prod --machines 10.0.0.1 --admin alice && env-cli cluster apply prod');
  }, jobMsMax);
  afterAll(async () => {
    await receiver.close();
    await lab.close();
  }, jobMsMax);

  test(
    'the unit sends the changes of a viewer, also those during its stop, and shows its URL nowhere',
    async () => {
      const machine = lab.machine(1);
      await lab.sh(blockWith('token create'));
      await machine.sh('cat > /root/hook.txt', `${receiver.url}\n`);
      await machine.sh('cat > /root/connection', readFileSync(lab.path('connection'), 'utf8'));
      await machine.sh(`cd /root\n${blockWith('systemctl')}`);
      const journal = (): Promise<string> => machine.sh('journalctl -o cat -u env-cli-notify');
      await until(async () => /notify: ready|exited/.test(await journal()));
      expect(await journal()).toContain('notify: ready');

      await machine.sh('systemctl stop env-cli-notify');
      await lab.sh(blockWith('env-cli set').replace('shop/', 'payments/'));
      await machine.sh('systemctl start env-cli-notify');
      const { shown } = await until(() => receiver.accepted[0]);
      expect(shown).toMatch(/^alice created payments\/demo at revision \d+: POOL_SIZE\. Reason: More traffic$/);
      expect((await journal()) + (await machine.sh('ps axww'))).not.toContain(urlSecret);
    },
    jobMsMax,
  );
});
