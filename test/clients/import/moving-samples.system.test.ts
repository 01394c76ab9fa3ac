import { quotedDotenvAssignment } from '@env-cli/formats';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { MovingPage, secret } from './moving-page.ts';

const page = new MovingPage(await useCluster());
const values = { PORT: '80', API_KEY: secret };
const allSecret = { plain: {}, secrets: values };
const mixed = { plain: { PORT: '80' }, secrets: { API_KEY: secret } };
const doppler = {
  API_KEY: { computed: secret, computedVisibility: 'masked', note: '' },
  PORT: { computed: '80', computedVisibility: 'unmasked', note: '' },
};
const infisical = Object.entries(values).map(([key, value]) => ({
  key,
  value,
  type: 'shared',
  secretPath: '/',
  tags: [],
  comment: '',
}));

test.each<[string, object, typeof mixed | typeof allSecret]>([
  ['Doppler', doppler, mixed],
  ['Infisical', infisical, allSecret],
  ['Heroku', values, mixed],
])('the recipe for %s moves a sample of its export', async (name, sample, expected) => {
  page.save('sample.json', JSON.stringify(sample));
  page.program(name.toLowerCase(), 'cat sample.json');
  await page.follow(name);
  expect(await page.stored()).toEqual(expected);
});

test('the recipe for Vercel moves a sample of its file, and a repetition keeps a value that was set by hand', async () => {
  page.save('sample.env', '# Created by Vercel CLI\nFLAGS="{"cart":true}"\nKEY="[SENSITIVE]"\nPATTERN="a\\\\b\\nc"\nTOKEN=""\n');
  page.program('vercel', 'cp sample.env "$3"');
  await page.follow('Vercel');
  const plain = { FLAGS: '{"cart":true}', PATTERN: 'a\\\\b\nc' };
  expect(await page.stored()).toEqual({ plain, secrets: {} });
  await page.sh('env-cli set shop/prod KEY=1 TOKEN=2 --secret');
  await page.follow('Vercel');
  expect(await page.stored()).toEqual({ plain, secrets: { KEY: '1', TOKEN: '2' } });
});

test('the recipe for dotenv files moves a folder', async () => {
  page.save('envs/.env.prod', `PORT=80\n${quotedDotenvAssignment('API_KEY', secret)}`);
  await page.follow('Dotenv files');
  expect(await page.stored()).toEqual(mixed);
});

test('an export unmarks no secret, and --no-secret unmarks only its plain values', async () => {
  await page.client.environments.create('shop/prod', { variables: { PORT: { value: '1', secret: true }, API_KEY: 'plain' } });
  page.save('sample.json', JSON.stringify(doppler));
  await page.sh('env-cli import sample.json shop/prod');
  expect(await page.stored()).toEqual(allSecret);
  await page.sh('env-cli import sample.json shop/prod --no-secret');
  expect(await page.stored()).toEqual(mixed);
});

test('a folder with one nested file writes nothing, until --nested json stores the value with its type', async () => {
  page.save('nested/dev.json', JSON.stringify(doppler));
  page.save('nested/prod.yaml', 'db:\n  port: 1');
  await expect(page.sh('env-cli import nested shop/ --create')).rejects.toThrow('prod.yaml, line 1: db is an object');
  await expect(page.stored('shop/dev')).rejects.toMatchObject({ reason: 'ENVIRONMENT_NOT_FOUND' });
  await page.sh('env-cli import nested shop/ --create --nested json');
  expect((await page.client.environments.get('shop/prod')).environment.variables).toMatchObject([
    { name: 'db', value: '{"port":1}', type: 'json' },
  ]);
});
