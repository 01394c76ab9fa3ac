import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { shellWord } from '@env-cli/support';
import { afterAll, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { formatExport } from '../../../libs/shared/formats/src/index.ts';
import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';

const installed = condaPrograms('powershell=7.6');

describeWhere('PowerShell', 'missing' in installed ? installed.missing : null, () => {
  const cwd = mkdtempSync(join(tmpdir(), 'env-cli-powershell-'));
  afterAll(() => rmSync(cwd, { recursive: true }));

  function jsonOf(script: string): unknown {
    if ('missing' in installed) throw new Error(installed.missing);
    const env = {
      PATH: process.env['PATH'],
      HOME: cwd,
      DOTNET_ROOT: join(installed.bin, '../lib/dotnet'),
      POWERSHELL_TELEMETRY_OPTOUT: '1',
      POWERSHELL_UPDATECHECK: 'Off',
    };
    return JSON.parse(
      execFileSync(join(installed.bin, 'pwsh'), ['-NoProfile', '-Command', script], { cwd, env, encoding: 'utf8' }),
    );
  }

  test.each([
    ['a pipe', 'cat values.ps1 | Invoke-Expression'],
    ['a script', '. ./values.ps1'],
    ['a file that it decodes as Windows-1252', 'Get-Content -Encoding 1252 values.ps1 | Invoke-Expression'],
  ])('PowerShell gets each exported value unchanged from %s', async (_way, load) => {
    const unit = fc.constantFrom(...'anu0 \'"‘’‚‛“”„`$(){}@#;&|\\\r\n\t\x1a\u2028–Ñü'.split(''), '😀');
    const values = ['’; exit 3; ‘', 'ü'.repeat(10_000), ...fc.sample(fc.string({ unit }), { numRuns: 300, seed: 1 })];
    const variables = values.map((value, at) => ({ name: `V${'_.-'[at % 3]}${at}`, value }));
    writeFileSync(join(cwd, 'values.ps1'), await formatExport(variables, 'powershell'));
    expect(jsonOf(`${load}; node -p 'JSON.stringify(process.env)'`)).toMatchObject(
      Object.fromEntries(variables.map(({ name, value }) => [name, value])),
    );
  });

  test('PowerShell reads the paths in proposed commands as the original text', () => {
    const paths = ['C:\\Users\\Ada Byron\\a.key', "C:\\Users\\O'Brien\\a.key", '.\\keys\\a.key'];
    expect(jsonOf(`node -p 'JSON.stringify(process.argv.slice(1))' ${paths.map(shellWord).join(' ')}`)).toEqual(paths);
  });
});
