import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { stoppedAtEnd } from '../../kit/lifetime.ts';
import { describeWhere, rootMissing } from '../../support/capability.ts';
import { DockerEngine, dockerOrSkip } from '../../support/docker-engine.ts';
import { programBytesMax, withoutWaitNotices } from '../../support/env-cli-run.ts';
import { goMissing } from '../../support/go-checks.ts';
import { type EngineMember, startMemberIn } from './image/engine-member.ts';
import { importStandIn } from './image/stand-in.ts';

jest.setTimeout(400_000);

const twoLines = `COPY --from=env-cli /usr/local/bin/env-cli-run /usr/local/bin/
ENTRYPOINT ["env-cli-run", "shop/prod", "--"]`;
/** The application is the static BusyBox. This script uses only commands of its shell, so it starts no other process. */
const application = 'trap "echo got SIGTERM; exit 42" TERM; echo "process $$ runs"; read -r line';
const values = { LOG_LEVEL: 'info', DB_PASSWORD: 'an example with spaces' };

describeWhere('env-cli-run in an image FROM scratch, on a real Docker engine', rootMissing ?? goMissing, () => {
  let engine: DockerEngine;
  let member: EngineMember;

  const inspect = async (name: string, field: string): Promise<string> =>
    (await engine.sh(`docker inspect --format '{{${field}}}' ${name}`)).trim();
  const logsOf = async (name: string): Promise<string> => withoutWaitNotices(await engine.sh(`docker logs ${name}`));

  /** The container has a read-only root, no capabilities, and a user without a name. */
  const start = (name: string, { url = member.url, token = 'shop.token', flags = '', args = '' } = {}): Promise<string> =>
    engine.sh(
      `ENV_CLI_TOKEN=$(cat ${token}) docker run --detach --interactive --name ${name} --network host --read-only --user 4711 \\
        --cap-drop ALL --volume "$CA:/ca.pem:ro" --env ENV_CLI_CA=/ca.pem --env ENV_CLI_URL=${url} --env ENV_CLI_TOKEN \\
        ${flags} shop ${args} /busybox sh -c "$APPLICATION"`,
      { CA: member.caFile, APPLICATION: application },
    );

  beforeAll(async () => {
    engine = stoppedAtEnd(await DockerEngine.start(dockerOrSkip()!, 'bridges'));
    [member] = await Promise.all([startMemberIn(engine), importStandIn(engine)]);
    await member.asAdmin(
      `env-cli set shop/prod --create LOG_LEVEL="$LOG_LEVEL"
      printf %s "$DB_PASSWORD" | env-cli set shop/prod --secret DB_PASSWORD=-
      env-cli access grant service:default/shop consumer shop/prod
      env-cli token create shop >shop.token
      env-cli token create other >other.token`,
      values,
    );
    const plain = 'FROM scratch\nCOPY bin/busybox /\n';
    writeFileSync(join(engine.folder, 'plain'), plain);
    writeFileSync(join(engine.folder, 'shop'), plain + twoLines);
    await engine.sh('for name in plain shop; do docker build --file $name --tag $name image; done');
  });

  test('the two lines add less than 8 MB to an image', async () => {
    const gainBytes = Number(await inspect('shop', '.Size')) - Number(await inspect('plain', '.Size'));
    expect(gainBytes).toBeGreaterThan(0);
    expect(gainBytes).toBeLessThan(programBytesMax);
  });

  test('the application is process 1 and the only process, has the values without the token, and gets SIGTERM', async () => {
    await start('running');
    expect(await eventually('the first output', async () => (await logsOf('running')) || null)).toBe('process 1 runs\n');

    const processes = await engine.sh('docker top running -o pid,comm');
    const pid = await inspect('running', '.State.Pid');
    expect(processes.trim().split(/\s+/)).toEqual(['PID', 'COMMAND', pid, 'busybox']);

    const variables = await engine.sh(`cat /proc/${pid}/environ`);
    expect(variables.split('\0')).toEqual(expect.arrayContaining(Object.entries(values).map((pair) => pair.join('='))));
    expect(variables.includes(readFileSync(join(engine.folder, 'shop.token'), 'utf8').trim())).toBe(false);

    await engine.sh('docker stop --time 120 running');
    expect(await logsOf('running')).toBe('process 1 runs\ngot SIGTERM\n');
    expect(await inspect('running', '.State.ExitCode')).toBe('42');
  });

  test('a container whose token has no right to the environment ends without starting the application', async () => {
    await start('refused', { token: 'other.token' });
    expect(await engine.sh('docker wait refused')).toBe('1\n');
    expect(await logsOf('refused')).toMatch(/^env-cli-run: cannot load shop\/prod: /);
    expect(await logsOf('refused')).not.toContain('process 1 runs');
  });

  test('docker stop ends a container that waits for an absent cluster, without SIGKILL', async () => {
    // The listener ends after one connection, which shows that the program has begun to wait.
    await engine.sh('busybox nc -l -p 7399 -e busybox touch contacted >/dev/null 2>&1 &');
    await start('waiting', {
      url: 'https://127.0.0.1:7399',
      flags: '--entrypoint env-cli-run',
      args: '--timeout 10m shop/prod --',
    });
    await eventually('the first attempt', () => engine.sh('ls contacted'));
    expect(await inspect('waiting', '.State.Running')).toBe('true');
    await engine.sh('docker stop --time 120 waiting');
    expect(await inspect('waiting', '.State.ExitCode')).toBe('143');
    expect(await logsOf('waiting')).not.toContain('process 1 runs');
  });
});
