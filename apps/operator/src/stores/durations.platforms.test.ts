import { readFileSync } from 'node:fs';

import { parseDurationMs } from '@env-cli/support';
import { expect, test } from '@jest/globals';

/** The first pattern after the name of a field. A template of Helm is not valid YAML. */
function patternOf(crd: string, field: string): RegExp {
  const text = readFileSync(`deploy/chart/templates/${crd}.yaml`, 'utf8');
  return new RegExp(/pattern: '([^']+)'/.exec(text.slice(text.indexOf(` ${field}:`)))![1]!);
}

const texts = ['0s', '30s', '500us', '1.5s', '1m30s', '1.5h', '1d12h', '9999d', '', '10', '1m30', '.5s', '-1s', '1w'];

test.each([
  ['crd-store', 'soak'],
  ['crd-store', 'scale_up_cooldown'],
  ['crd-store', 'scale_down_cooldown'],
  ['crd-environment', 'syncInterval'],
])('in %s, the field %s accepts exactly the durations that the operator reads', (crd, field) => {
  const pattern = patternOf(crd, field);
  expect(texts.filter((text) => pattern.test(text))).toEqual(texts.filter((text) => parseDurationMs(text) !== null));
});

test('replaceLostAfter accepts only durations of at least one minute, and never', () => {
  const pattern = patternOf('crd-store', 'replaceLostAfter');
  const accepted = [...texts, '0m', '0.5m', 'never'].filter((text) => pattern.test(text));
  expect(accepted).toEqual(['1m30s', '1.5h', '1d12h', '9999d', 'never']);
});
