import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { describeWhere } from '../../../support/capability.ts';
import { withoutWaitNotices } from '../../../support/env-cli-run.ts';
import { replaced } from '../../../support/examples.ts';
import { type EngineMember, startMemberIn } from '../image/engine-member.ts';
import { importStandIn } from '../image/stand-in.ts';
import { commandOf, examplesOf } from './page.ts';
import { composeExamples, Shop, shopMissing } from './shop.ts';

jest.setTimeout(600_000);

const { prepare, file, start } = composeExamples;
let shop: Shop;
let member: EngineMember;

const build = (image: string, lines: readonly string[]): Promise<string> =>
  shop.sh(`echo '${lines.join('\n')}' | docker build -t ${image} -`);
const outputOf = async (script: string): Promise<string> => withoutWaitNotices(await shop.sh(script));
const runImage = (image: string, command: string): Promise<string> =>
  outputOf(
    `docker run --rm --network host -v "$PWD/secrets:/secrets:ro" -e ENV_CLI_CONNECTION_FILE=/secrets/connection ${image} ${command}`,
  );

// The tests continue with the state of the previous ones. trial-cluster.long.test.ts runs the example with the real image.
describeWhere('the Dockerfile and Compose of docs/programs/container-recipes.md on a real Docker engine', shopMissing, () => {
  beforeAll(async () => {
    shop = await Shop.start(
      replaced(file, {
        'read_only: true': 'read_only: true\n    network_mode: host',
      }),
    );
    await importStandIn(shop.engine);
    member = await startMemberIn(shop.engine);
    // The strictest umask shows whether the user of the container can read the files.
    await member.asAdmin(`umask 077\n${prepare}`);
  });
  afterAll(() => shop?.engine.stop());

  test('Compose starts the program as process 1 without root, with values that Docker does not store', async () => {
    expect(await shop.sh(start)).toContain('LOG_LEVEL is info');
    expect(await shop.sh('docker compose exec web sh -c "cat /proc/1/comm; id -u"')).toBe('sh\n1000\n');
    expect(await shop.inspect('Config.Env')).not.toContain('LOG_LEVEL');
  });

  test('the token stays out of the context of a build', async () => {
    const dockerfile = 'FROM busybox:1.37\nCOPY . /context';
    await shop.sh(`echo '${dockerfile}' >Copying; docker build -f Copying -t copying .`);
    expect(await shop.sh('docker run --rm copying sh -c "ls /context"')).toBe('Copying\nDockerfile\ncompose.yaml\n');
  });

  test('docker exec has the variables only through env-cli-run', async () => {
    expect(await shop.sh(`docker compose exec web sh -c 'echo $LOG_LEVEL'`)).toBe('\n');
    expect(await outputOf(commandOf('docker compose exec'))).toBe('info\n');
  });

  test('a wrong token starts no program', async () => {
    await member.asAdmin('env-cli invite -o connection >~/public');
    const variables = '-e ENV_CLI_CONNECTION_FILE= -e ENV_CLI_CONNECTION=$(cat ~/public) -e ENV_CLI_TOKEN=wrong';
    const output = await outputOf(`docker compose run --rm ${variables} web sh -c "echo started" 2>&1 || echo $?`);
    expect(output).toMatch(/^env-cli-run: cannot load shop\/prod: .*token.*\n+1\n$/);
  });

  test('the entry point of a base image gets the values, if the Dockerfile repeats it after the dashes', async () => {
    const script = '#!/bin/sh\necho "entry point with $LOG_LEVEL"\nexec "$@"';
    const base = `FROM busybox:1.37\nCOPY docker-entrypoint.sh /usr/local/bin/\nENTRYPOINT ["docker-entrypoint.sh"]\nCMD ["true"]`;
    const entryPoint = commandOf('ENTRYPOINT ["env-cli-run", "shop/prod", "--", ');
    await shop.sh(`mkdir ../base; cd ../base; echo '${script}' >docker-entrypoint.sh; chmod 755 docker-entrypoint.sh
      echo '${base}' >Dockerfile; docker build -t base .`);
    await build('based', ['FROM base', commandOf('COPY --from=env-cli'), entryPoint]);
    expect(await runImage('based', `sh -c 'echo $$'`)).toBe('entry point with info\n1\n');
    expect(await shop.sh(`docker inspect --format '{{json .Config.Cmd}}' based`)).toBe('null\n');
  });

  test('an image without an environment gets it from the command of the container', async () => {
    await build('general', ['FROM busybox:1.37', commandOf('COPY --from=env-cli'), commandOf('ENTRYPOINT ["env-cli-run"]')]);
    expect(await runImage('general', `shop/prod -- sh -c 'echo $LOG_LEVEL'`)).toBe('info\n');
  });

  test('an unchanged image gets the variables through --env-file, and does not start without them', async () => {
    const line = replaced(examplesOf('An unchanged image', ['run']).run, { IMAGE: `busybox:1.37 sh -c 'echo is $LOG_LEVEL'` });
    expect(await member.asAdmin(line)).toBe('is info\n');
    await expect(member.asAdmin(replaced(line, { 'shop/prod': 'shop/absent' }))).rejects.toThrow('does not exist');
  });

  test('a restart gives the program a new value', async () => {
    await member.asAdmin('env-cli set shop/prod LOG_LEVEL=debug');
    await shop.sh(commandOf('docker compose restart'));
    expect(withoutWaitNotices(await shop.logWith('LOG_LEVEL is debug'))).not.toContain('env-cli-run');
  });

  test('docker stop reaches the program, which ends with its own exit code', async () => {
    await shop.sh('docker compose up --wait; docker compose stop --timeout 300');
    expect(await shop.inspect('State.ExitCode')).toBe('0\n');
  });
});
