import type { ObservedKey, WantedKey } from '@env-cli/mirroring';
import { assert, decodeUtf8, encodeUtf8 } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { inStoredForm } from './stored-form.ts';

const rules = { hash: decodeUtf8, secrets: new Set<string>(), encrypts: false };
const equal = { host: 'h', port: '1' };
const found: ObservedKey = {
  key: 'db',
  stamps: [],
  landed: true,
  version: '1',
  valueHash: '{ "port": 1, "host": "h" }',
  form: {
    variablesHash: JSON.stringify(equal),
    fields: [
      { name: 'port', type: 'number' },
      { name: 'host', type: 'string' },
    ],
  },
};

function wanted(variables: Readonly<Record<string, string>>): WantedKey {
  const json = JSON.stringify(variables);
  return {
    key: 'db',
    variables: Object.keys(variables),
    content: { kind: 'value', bytes: encodeUtf8(json), attributes: '', hash: json },
  };
}

test.each<[Record<string, string>, string]>([
  [equal, found.valueHash!],
  [{ host: 'h', port: '12345678901234567890.0' }, '{"port":12345678901234567890.0,"host":"h"}'],
  [{ added: '2', port: '1' }, '{"port":1,"added":"2"}'],
])('an adopted JSON object with the variables %j is %s', (variables, hash) => {
  expect(inStoredForm(wanted(variables), found, rules).content).toMatchObject({ hash });
});

test.each(['', '007', '1\n', '1,"admin":true'])('the value %j does not replace a number of an adopted JSON object', (port) => {
  expect(inStoredForm(wanted({ port }), found, rules).content).toMatchObject({
    kind: 'refused',
    refusals: [{ variable: 'port' }],
  });
});

test.each([
  [['2'], '{"port":2}'],
  [['true'], '{"port":"true"}'],
  [['none', '2'], '{"port":"2"}'],
])('a number that is removed and returns as %j becomes %s', (ports, expected) => {
  const stamp = { clusterId: 'c', mirror: 'm', environment: 'db', epoch: 1, revision: 1, valueHash: '' };
  let object = found;
  for (const variables of ports.flatMap((port) => [{}, { port }])) {
    const { content } = inStoredForm(wanted(variables), object, rules);
    assert(content.kind === 'value', 'the value fits');
    const fields = Object.entries(JSON.parse(content.hash)).map(([name, value]) => ({ name, type: typeof value as 'string' }));
    const stamps = [{ ...stamp, fieldTypes: content.fieldTypes! }];
    object = { ...found, stamps, valueHash: content.hash, form: { variablesHash: '', fields } };
  }
  expect(object.valueHash).toBe(expected);
});
