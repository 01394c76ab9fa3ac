import { expect, test } from '@jest/globals';

import { desired, type LoadSample } from './autoscaling.ts';

const minuteMs = 60_000;
const policy = {
  replicasMin: 2,
  replicasMax: 10,
  targets: { cpu: 100, memory: 100 },
  upCooldownMs: minuteMs,
  downCooldownMs: 3 * minuteMs,
};
const load = (count: number, cpu: number, memory = 0): LoadSample['readers'] =>
  Array.from({ length: count }, () => ({ cpu, memory }));
const lasting = (readers: LoadSample['readers']): LoadSample['readers'][] => [readers, readers, readers, readers];

// One sample a minute.
test.each([
  ['no samples give the minimum', [], 2],
  ['lasting load adds readers', [load(4, 150), load(4, 175)], 6],
  ['a peak adds none', [load(4, 100), load(4, 900)], 4],
  ['a new operator waits', [load(4, 900)], 4],
  ['the cooldown starts again after a change', [load(2, 900), load(4, 900)], 4],
  ['new readers without clients cause no further growth', lasting([...load(2, 200), ...load(2, 0)]), 4],
  ['readers at most double', lasting(load(3, 900)), 6],
  ['the maximum applies', lasting(load(8, 900)), 10],
  ['load within the tolerance changes nothing', lasting(load(4, 109)), 4],
  ['the highest metric decides', lasting(load(4, 10, 125)), 5],
  ['a short calm removes none', [load(4, 100), load(4, 0), load(4, 0), load(4, 0)], 4],
  ['the highest need of the cooldown remains', [load(8, 10), load(8, 50), load(8, 10), load(8, 10)], 4],
  ['the minimum applies', lasting(load(4, 0)), 2],
  ['a silent reader prevents a removal', lasting([...load(3, 0), {}]), 4],
  ['a silent reader does not prevent growth', lasting([...load(3, 200), {}]), 6],
])('%s', (_rule, loads, count) => {
  const samples = loads.map((readers, at) => ({ atMs: at * minuteMs, readers }));
  expect(desired(samples, policy, samples.at(-1)?.atMs ?? 0)).toBe(count);
});

test('old samples change nothing', () => {
  expect(desired([{ atMs: 0, readers: load(4, 0) }], policy, 60 * minuteMs)).toBe(4);
});
