// A process that writes a log and records its requests and their acknowledgements as marks.
import { openSync, writeSync } from 'node:fs';
import { LogFile } from '@env-cli/log-file';
import { logOptions } from './log-options.ts';
import { logScenario } from './log-scenario.ts';
import { InFlight } from './in-flight.ts';

const [directory = '', marks = '', seed = '0', count = '0'] = process.argv.slice(2);

/** Maximum number of concurrent requests. */
const inFlightMax = 6;

const log = await LogFile.open({
  ...logOptions(directory),
  onFailure: (failure) => {
    throw failure;
  },
});
// `-` is the standard output. It is written directly, because `process.stdout` can lose writes when the process is killed.
const file = marks === '-' ? 1 : openSync(marks, 'a');
const mark = (text: string) => writeSync(file, `${text}\n`);
const inFlight = new InFlight();

mark('opened');
for (const [at, request] of logScenario(Number(seed), Number(count)).requests.entries()) {
  if (request.kind === 'release') await inFlight.atMost(0);
  mark(`asked ${at + 1}`);
  const stored = () => {
    mark(`stored ${at + 1}`);
    inFlight.end();
  };
  switch (request.kind) {
    case 'append':
      inFlight.begin();
      log.append(request, stored);
      break;
    case 'reset':
      inFlight.begin();
      log.reset(request.index, request.term, stored);
      break;
    case 'release':
      log.release(request.upTo);
      break;
  }
  await inFlight.atMost(inFlightMax);
}
await log.close();
