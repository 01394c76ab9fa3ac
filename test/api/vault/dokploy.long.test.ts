import { createRequire } from 'node:module';

import { beforeAll, describe, expect, test } from '@jest/globals';

import { closedAtEnd } from '../../kit/lifetime.ts';
import { npmPackage } from '../../support/npm-packages.ts';
import { blocksOf } from '../../support/page-blocks.ts';
import { HttpUser, writeOf } from '../http/requests.ts';
import { ServedApi } from '../http/served-api.ts';
import { VaultUser } from './vault-user.ts';

type Values = Record<string, string>;

const reference = /\$\{\{vault\.env\.shop\/prod:(\w+)\}\}/g;
const symbols = Array.from('a#\'"`\\n\n\r $=');

describe('the mount for Dokploy', () => {
  let http: HttpUser;
  beforeAll(async () => {
    http = new HttpUser(closedAtEnd(await ServedApi.start()).origin);
  });

  async function pastedOf(environment: string, values: Values): Promise<{ fields: Values; warnings: unknown }> {
    expect((await http.call('Environments/Write', writeOf('create', environment, values))).outcome).toBe('200');
    const { json } = await new VaultUser(http).send(`GET dokploy/data/${environment}`);
    return { fields: json['data'].data as Values, warnings: json['warnings'] };
  }

  test('the variables of the page get a password with # and a key with several lines', async () => {
    const { fields } = await pastedOf('shop/prod', { DB_PASSWORD: "it's#1 ", TLS_KEY: 'first\nsecond\n' });
    const { input } = blocksOf('docs/install/hosting-platforms.md', 'Dokploy').at(-1)!;
    expect(deployed(input.replaceAll(reference, (_all, name: string) => fields[name]!))).toEqual({
      DB_PASSWORD: "it's#1 ",
      TLS_KEY: 'first\nsecond\n',
      DB_URL: "postgres://shop:it's#1 @db/shop",
    });
    expect((await new VaultUser(http).send('GET dokploy/metadata?list=true')).json['data'].keys).toContain('shop/');
  });

  test('each short value of special characters arrives unchanged, or is left out with a warning', async () => {
    const texts = ['', '${{OTHER}}', ...symbols.flatMap((a) => symbols.flatMap((b) => ['', ...symbols].map((c) => a + b + c)))];
    for (let start = 0; start < texts.length; start += 500) {
      const values = Object.fromEntries(texts.slice(start, start + 500).map((text, at) => [`V${at}`, text]));
      const { fields, warnings } = await pastedOf(`part-${start}`, values);
      const lines = Object.entries(fields).map(([name, field]) => `${name}=${field}\n`);
      const unfit = /\r|\\$|\$\{\{|^(?=[^]*')(?=[^]*`)(?=[^]*("|\\n))/;
      const wanted = Object.fromEntries(Object.entries(values).filter(([, value]) => !unfit.test(value)));
      expect(deployed(lines.join(''))).toEqual(wanted);
      expect(warnings).toEqual([expect.stringContaining('Base64')]);
    }
  });
});

/** Dokploy parses the pasted text with dotenv, and then replaces `${{NAME}}` (`prepareEnvironmentVariables` in its source). */
function deployed(text: string): Values {
  const { parse } = createRequire(npmPackage('dotenv@18.0.10'))('dotenv') as { parse: (text: string) => Values };
  const parsed = parse(text);
  const resolved = (value: string): string => value.replaceAll(/\$\{\{(.*?)\}\}/g, (_all, name: string) => parsed[name]!);
  return Object.fromEntries(Object.entries(parsed).map(([name, value]) => [name, resolved(value)]));
}
