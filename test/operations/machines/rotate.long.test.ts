import { readFileSync, writeFileSync } from 'node:fs';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { blockWith } from '../../clients/rotation/page.ts';
import { describeWhere } from '../../support/capability.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { jobMsMax } from './key-jobs.ts';

describeWhere('the rotator of docs/security/rotation.md under systemd', labMissing() ?? postgresMissing(15), () => {
  let lab: Lab;
  let server: PostgresServer;
  beforeAll(async () => {
    lab = await Lab.start(1);
    server = new PostgresServer();
    await server.start(15, lab.ownHost);
    await lab.sh('env-cli cluster init prod --machines 10.0.0.1 --admin alice && env-cli cluster apply prod');
  }, jobMsMax);
  afterAll(async () => {
    await server.close();
    await lab.close();
  }, jobMsMax);

  test(
    'the timer starts the service, which publishes a password, takes a certificate too, and needs the files of the database only for PostgreSQL',
    async () => {
      const machine = lab.machine(1);
      const local = (text: string): string => text.replaceAll('db.internal', lab.ownHost).replace('5432', String(server.port));
      writeFileSync(lab.path('prod/rotation.yaml'), local(blockWith('every: 30d')));
      writeFileSync(lab.path('prod/db-ca.pem'), server.ca);
      await lab.sh(
        `set -e; cd prod; export PGPORT=${server.port} PATH="$PATH:${server.bin}"\n${local(blockWith('--print-setup'))}`,
      );
      const copy = (file: string, path: string): Promise<string> =>
        machine.sh(`umask 077; cat > ${path}`, readFileSync(lab.path(`prod/${file}`), 'utf8'));
      for (const file of ['rotation.yaml', 'db-password', 'db-ca.pem', 'connection']) await copy(file, `/root/${file}`);
      await machine.sh(`set -e; cd /root\n${blockWith('systemctl')}`);
      const journal = (): Promise<string> => machine.sh('journalctl -o cat -u env-cli-rotate@db');
      await until(async () => /Finished|Failed/.test(await journal()));
      expect(await journal()).toContain('idle, generation 1, user payments_a');

      const folder = '/etc/env-cli-rotate/db';
      await copy('certs/ca.pem', `${folder}/ca.pem`);
      await copy('certs/user-alice.pem', `${folder}/cert.pem`);
      await copy('certs/user-alice-key.pem', `${folder}/key.pem`);
      await machine.sh(lab.local(`set -e; cd ${folder}; rm connection; echo ENV_CLI_ENDPOINT=10.0.0.1:7371 > rotate.env`));
      await machine.sh('systemctl start env-cli-rotate@db');

      await machine.sh('rm /etc/env-cli-rotate/db/db-*; systemctl start env-cli-rotate@db || true');
      await until(async () => (await journal()).includes('Failed'));
      expect(await journal()).toContain('the file that this line names is empty');
    },
    jobMsMax,
  );
});
