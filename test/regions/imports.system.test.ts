import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import type { RunResult } from '../../apps/cli/src/testing/run-program.ts';
import { PlacedRegions } from '../../apps/server/src/testing/placed-regions.ts';
import { OperatedRegions } from './admin/operated-regions.ts';

let regions: PlacedRegions;
let cli: OperatedRegions;

const namesIn = (prefix: string): string[] => [0, 1, 2, 3, 4, 5].map((at) => `${prefix}${at}`);

beforeAll(async () => {
  regions = await PlacedRegions.start(['eu', 'us', 'ap']);
  cli = new OperatedRegions(regions.all);
  await cli.run('eu', 'placement set copied/');
  await cli.run('eu', 'placement set shared/ --shared');
  await cli.run('eu', 'placement set spread/ --home hash --copies 1 --slots 6');
});
afterAll(() => regions.close());

const inUs = (command: string, stdin: string): Promise<RunResult> => cli.attempt('us', command, { stdin });

async function valuesOf(name: string): Promise<string> {
  const { stdout } = await cli.attempt('us', `export ${name} --reveal`);
  return stdout.trim().replaceAll('\n', ' ');
}

describe.each(['copied/', 'shared/', 'spread/'])('in %s', (prefix) => {
  test('a file with empty values can be imported again, and empties no secret', async () => {
    for (const name of namesIn(`${prefix}file-`)) {
      for (const port of [1, 2])
        expect(
          await inUs(`import - ${name} --create --secret-names KEY,UNUSED`, `KEY=real\nNOTE=\nPORT=${port}\nUNUSED=`),
        ).toMatchObject({ exitCode: 0 });
      expect(await inUs(`import - ${name}`, 'KEY=\nPORT=3')).toMatchObject({
        exitCode: 1,
        stderr: expect.stringContaining('KEY would become empty'),
      });
      expect(await inUs(`import - ${name} --skip-empty --replace`, 'KEY=\nPORT=3')).toMatchObject({ exitCode: 0 });
      await until(async () => (await valuesOf(name)).includes('PORT=3'));
      expect(await valuesOf(name)).toBe('KEY=real PORT=3');
    }
  });

  test('JSON Lines with empty values can be imported again, and empty no secret', async () => {
    const names = namesIn(`${prefix}line-`);
    const importAll = (variablesOf: (at: number) => object): Promise<RunResult> =>
      inUs(
        'import - --format jsonl --create',
        names.map((name, at) => `${JSON.stringify({ name, variables: variablesOf(at) })}\n`).join(''),
      );
    for (const PORT of ['1', '2'])
      expect(
        await importAll((at) => ({ KEY: { value: 'real', secret: true }, PORT, ...(at % 2 === 0 && { NOTE: '' }) })),
      ).toMatchObject({ exitCode: 0 });
    expect(await importAll(() => ({ KEY: '' }))).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('KEY would become empty'),
    });
    for (const name of names) await until(async () => /^KEY=real .*PORT=2$/.test(await valuesOf(name)));
  });
});
