import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { commandsIn, withOwnPackage } from '../deploy/manual-commands.ts';
import { describeWhere } from '../../support/capability.ts';

jest.setTimeout(900_000);

const page = readFileSync('docs/regions/federation.md', 'utf8');
const section = /^## Set it up\n.*?(?=^#)/ms.exec(page)![0];
const [steps = [], [write = '', read = ''] = []] = section.split('Then write').map(commandsIn);
const waitMsMax = 60_000;

test('a stretched home and one copy need as many commands as the page says, and at most 8', () => {
  expect(section).toContain(`in ${steps.length} commands`);
  expect(steps.length).toBeLessThanOrEqual(8);
});

describeWhere('the regions of docs/regions/federation.md', labMissing(), () => {
  let lab: Lab;

  const shows = (line: string, text: string) => until(async () => (await lab.run(line)).stdout.includes(text), waitMsMax);

  beforeAll(async () => {
    lab = await Lab.start(7);
    // Seven machines share the processors, so a TLS connection can need more than the default of 3 s.
    lab.env['ENV_CLI_TIMEOUT'] = '20s';
    for (const line of await withOwnPackage(lab, steps)) await lab.sh(line);
  });
  afterAll(() => lab.close());

  test('the copy serves a write and a strong read, with access control and automatic failover', async () => {
    await lab.sh(write);
    expect(await lab.sh(read)).toContain('debug');
    expect(await lab.sh('env-cli --context us placement list')).toMatch(/payments\/ .*eu .*ready/);
    for (const region of ['eu', 'us'])
      expect(JSON.parse(await lab.sh(`env-cli --context ${region} access status -o json`))).toMatchObject({ mode: 'on' });
  });

  test('a third region joins although cluster apply is killed at each step', async () => {
    await lab.sh('env-cli cluster init ap --machines 10.0.0.7 --admin alice --region ap --federation eu');
    const killed = await lab.killAtEachStep('env-cli cluster apply ap --yes --settle 0s', /^==> .*/);
    expect(killed).toContain('==> Adding the region ap to the federation of eu.');
    await shows('env-cli --context ap get payments/prod --consistency eventual', 'debug');
  });

  test('a removed region stays removed, even if its folder still asks for the join', async () => {
    await lab.sh('env-cli --context eu region remove ap --yes');
    writeFileSync(lab.path('ap/join-federation'), '../eu\n');
    expect(await lab.sh('env-cli cluster apply ap 2>&1')).toContain('does not join again');
    expect((await lab.sh('env-cli --context eu region list')).match(/^[a-z]+/gm)).toEqual(['eu', 'us']);
  });

  test('the copy serves writes and strong reads after the loss of the preferred site', async () => {
    await lab.machine(1).cutOff(true);
    await until(async () => (await lab.run(write.replace('debug', 'trace'))).exitCode === 0, waitMsMax);
    expect(await lab.sh(read)).toContain('trace');
  });
});

describeWhere('an existing cluster', labMissing(), () => {
  let lab: Lab;

  beforeAll(async () => {
    lab = await Lab.start(2, { release: '0.4.0' });
    await lab.sh('env-cli-0.4.0 cluster init eu --machines 10.0.0.1 --admin alice && eu/install-all');
    await lab.sh('env-cli-0.4.0 create first --timeout 1m && env-cli cluster upgrade eu --allow-outage');
  });
  afterAll(() => lab.close());

  test('an upgraded cluster of 0.4.0 admits a new region after the steps that the refusal names', async () => {
    const init = 'env-cli cluster init us --machines 10.0.0.2 --admin alice --region us --federation eu';
    await expect(lab.sh(init)).rejects.toThrow('"Configure members on machines"');
    const [table, lines] = page
      .split('### Configure members on machines')[1]!
      .replaceAll(/^ +/gm, '')
      .match(/(?<=```\w+\n)[^`]+/g)!;
    await lab.sh('cd eu && env-cli certs region eu --jurisdiction eu');
    for (const file of ['federation-ca.pem', 'region-eu.pem', 'region-eu-key.pem'])
      copyFileSync(lab.path(`eu/certs/${file}`), lab.path(`eu/member-1/${file.replace('-eu', '')}`));
    writeFileSync(lab.path('eu/member-1/member.toml'), table, { flag: 'a' });
    const unit = lab.path('eu/member-1/env-cli-server.service');
    writeFileSync(unit, readFileSync(unit, 'utf8').replace('[Service]\n', `$&${lines}`));

    await lab.sh(init);
    for (const region of ['eu', 'us']) await lab.sh(`env-cli cluster apply ${region} --yes --settle 0s`);
    await lab.sh('env-cli --context eu placement set payments/');
    await lab.sh(write.replace('npx ', ''));
    expect(await lab.sh(read.replace('npx ', ''))).toContain('debug');
  });
});
