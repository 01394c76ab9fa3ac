import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { buildMsMax, prepareBuild } from '../deploy/image/build.ts';
import { Shop, shopMissing } from '../deploy/containers/shop.ts';
import { cliCommand } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { blocksOf } from '../../support/page-blocks.ts';

jest.setTimeout(600_000);

// For this name, Caddy uses its own CA and calls no other host.
const [configure = '', up = '', invite = '', key = ''] = blocksOf('docs/guide/one-server.md', 'Compose and systemd')[0]!
  .input.replace('env.example.com', 'localhost')
  .split('\n');
let shop: Shop;

const sh = (script: string): Promise<string> => shop.sh(script, 'sources/deploy/server');
const asAlice = (line: string): Promise<string> => sh(`NODE_EXTRA_CA_CERTS=~/root.crt '${cliCommand.join("' '")}' ${line}`);
const logWith = (text: string): Promise<string> =>
  eventually(
    `'${text}' in the log`,
    async () => {
      const log = await sh('docker compose logs --no-log-prefix env-cli');
      return log.includes(text) && log;
    },
    120_000,
  );

/** Gives the engine a substitute for Caddy's image, with the real program. */
async function importCaddy(): Promise<void> {
  const caddy = condaPrograms('caddy=2.11.2');
  if ('missing' in caddy) throw new Error(caddy.missing);
  await shop.engine.sh(`mkdir caddy; cd caddy; cp '${join(caddy.bin, 'caddy')}' .
    printf 'FROM debian:bookworm-slim\\nCOPY caddy /usr/local/bin/\\nENV XDG_DATA_HOME=/data\\n' >Dockerfile
    docker build -t caddy:2 .`);
}

// The tests continue with the state of the previous ones.
describeWhere('deploy/server/compose.yaml with the real image and Caddy', shopMissing, () => {
  beforeAll(async () => {
    shop = await Shop.start('');
    await prepareBuild(shop.engine);
    await importCaddy();
    await sh(`${configure}\n${up.replace(' up', ' --profile caddy up')}`);
    await logWith('the member listens');
  }, buildMsMax);
  afterAll(() => shop?.engine.stop());

  test('the commands for Compose give an administrator a login through Caddy', async () => {
    await sh(`${invite} >~/link; ${key} >env-cli-master.key
      docker compose cp caddy:/data/caddy/pki/authorities/local/root.crt ~/root.crt`);
    await asAlice('login "$(cat ~/link)" --yes');
    expect(await asAlice('set shop/prod TOKEN=sesame --secret --create')).toContain('revision 1');
  });

  test('the member of Compose has a memory limit and no capabilities', async () => {
    expect(await sh('docker compose exec env-cli grep CapBnd /proc/1/status')).toMatch(/\s0+\n$/);
    expect(await sh(`docker inspect --format '{{.HostConfig.Memory}}' $(docker compose ps -q env-cli)`)).toBe(
      `${512 * 2 ** 20}\n`,
    );
  });

  test('after the loss of the data volume, the command in the log of Compose brings back the login and the secret', async () => {
    await sh(`docker compose down; docker volume rm env-cli-server_data; ${up}`);
    await sh(/^ {2}docker compose run .*$/m.exec(await logWith('--start-empty'))![0]);
    await logWith('the member listens');
    expect(await asAlice('get shop/prod TOKEN --reveal')).toContain('sesame');
  });
});
