import { FakeConsul } from '../support/fake-consul.ts';
import type { SlowConsulStats } from './slow-consul.ts';

const delayMs = Number(process.argv[2]);
const consul = new FakeConsul((respond) => setTimeout(respond, delayMs));

process.on('message', (keys: readonly string[]) => {
  const { inFlightMax } = consul;
  process.send!({ inFlightMax, values: keys.map((key) => consul.value(key)) } satisfies SlowConsulStats);
});
process.on('disconnect', () => process.exit());
process.send!(await consul.listen());
