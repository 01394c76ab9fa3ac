import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { describeWhere } from '../../../support/capability.ts';
import { replaced } from '../../../support/examples.ts';
import { buildMsMax, prepareBuild } from '../image/build.ts';
import { commandOf } from './page.ts';
import { composeExamples, Shop, shopMissing } from './shop.ts';

jest.setTimeout(600_000);

const { prepare, file, start } = composeExamples;
const trial = 'docker compose -f deploy/compose.yaml';
let shop: Shop;

const inClone = (script: string): Promise<string> => shop.sh(`${commandOf('alias env-cli="docker')}\n${script}`, 'sources');

// The tests continue with the state of the previous ones.
describeWhere('docs/programs/container-recipes.md with the real image and the trial cluster of Compose', shopMissing, () => {
  beforeAll(async () => {
    shop = await Shop.start(`${file}${commandOf('networks:')}\n`);
    await prepareBuild(shop.engine);
    await inClone(`docker build -f deploy/Containerfile -t env-cli .; ${trial} up --detach`);
    // The members can still be starting.
    await inClone(replaced(prepare, { '--if-absent': '--if-absent --timeout 2m' }));
  }, buildMsMax);
  afterAll(() => shop?.engine.stop());

  test('the example for Compose gives the program its values', async () => {
    expect(await shop.sh(start)).toContain('LOG_LEVEL is info');
  });

  test('the trial cluster refuses a container without a token', async () => {
    await inClone('env-cli invite -o connection >~/public');
    const variables = '-e ENV_CLI_CONNECTION_FILE= -e ENV_CLI_CONNECTION=$(cat ~/public)';
    const output = await shop.sh(`docker compose run --rm ${variables} web sh -c "echo started" 2>&1 || echo $?`);
    expect(output).toMatch(/env-cli-run: cannot load shop\/prod: .*token.*\n+1\n$/);
  });

  test('a restart while the cluster is away is not healthy, and gets the new value when two members return', async () => {
    await inClone(`env-cli set shop/prod LOG_LEVEL=debug; ${trial} stop`);
    expect(await shop.inspect('State.Health.Status')).toBe('healthy\n');
    await shop.sh(commandOf('docker compose restart'));
    expect(await shop.logWith('waiting for shop/prod')).not.toContain('LOG_LEVEL is debug');
    await expect(
      shop.sh(`docker compose exec web ${/test: \[CMD, (.*?)\]/.exec(file)![1]!.replaceAll(',', '')}`),
    ).rejects.toThrow('refused');
    await inClone(`${trial} start member-2 member-3`);
    await shop.logWith('LOG_LEVEL is debug');
  });
});
