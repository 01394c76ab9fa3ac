import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { parseEnv } from 'node:util';

import { conformanceCases, inUseCases, type TargetUnderTest } from '@env-cli/outbox/testing';
import { describe, expect, test } from '@jest/globals';

import { leftByEarlierMirror, originCases } from '../../../../../test/support/adoption-rules.ts';
import { openFileTarget } from './file-provider.ts';
import { fileDefinition, fileTargetOf } from './file-target.ts';
import { type FileFormatName, fileFormats } from './format.ts';
import { manifestFolder, stampName } from './names.ts';

function folder(format: FileFormatName): TargetUnderTest {
  const parent = mkdtempSync(join(tmpdir(), 'env-cli-conformance-'));
  const directory = join(parent, 'envs');
  const file = fileFormats[format];
  const pathOf = (environment: string) => join(directory, `${environment}${file.extension}`);
  const read = (environment: string): Record<string, string> | null => {
    try {
      const text = readFileSync(pathOf(environment), 'utf8');
      return format === 'json' ? JSON.parse(text) : ({ ...parseEnv(text) } as Record<string, string>);
    } catch {
      return null;
    }
  };
  const target: TargetUnderTest = {
    definition: fileDefinition(directory, format),
    open: (definition, context) => openFileTarget(definition, context, () => null),
    contents: async (environments) =>
      Object.fromEntries(
        environments
          .map((environment) => [environment, read(environment) ?? {}] as const)
          .filter(([, found]) => Object.keys(found).length > 0),
      ),
    changeExternally: async (environment, variables) => {
      const all = Object.entries({ ...read(environment), ...variables }).map(([name, value]) => ({ name, value }));
      mkdirSync(dirname(pathOf(environment)), { recursive: true });
      writeFileSync(
        pathOf(environment),
        file.bytes(
          environment,
          all.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
        ),
        { mode: 0o640 },
      );
    },
    deleteExternally: async (environment) => rmSync(pathOf(environment)),
    inUse: {
      seed: async (environment, variables) => {
        await target.changeExternally(environment, variables);
        if (format === 'json') writeFileSync(pathOf(environment), JSON.stringify(variables));
        if (process.getuid?.() === 0) chownSync(pathOf(environment), 1_234, 5_678);
        chmodSync(pathOf(environment), 0o640);
      },
      inspect: async (environment) => {
        const { mode, uid, gid, ino, mtimeMs } = statSync(pathOf(environment));
        const hasStamp = existsSync(join(directory, manifestFolder, stampName(`${environment}${file.extension}`)));
        return { [environment]: { properties: { mode, uid, gid }, hasStamp, content: [ino, mtimeMs, read(environment)] } };
      },
      addOddObjects: async (environment) => {
        mkdirSync(pathOf(`${environment}-folder`), { recursive: true });
        writeFileSync(pathOf(`${environment} binary`), Uint8Array.of(0xff));
        symlinkSync('missing', pathOf(`${environment}-link`));
      },
    },
    close: async () => rmSync(parent, { recursive: true }),
  };
  return target;
}

describe.each(['dotenv', 'json'] as const)('the conformance suite with file in the format %s', (format) => {
  // Version 0.5.0 adopted only dotenv files that a mirror had written.
  const origins = format === 'json' ? originCases : originCases.slice(0, 2);
  test.each([...conformanceCases, ...inUseCases('adoption', 'addOddObjects'), ...origins])('$title', async ({ run }) => {
    const target = folder(format);
    try {
      await expect(run(target)).resolves.toBeUndefined();
    } finally {
      await target.close();
    }
  });
});

test('an old file with the mode of a mirror stays if a mirror of 0.5.0 adopted it', async () => {
  const target = folder('json');
  try {
    await target.changeExternally('shop', { A: '1' });
    const path = join(fileTargetOf(target.definition).directory, 'shop.json');
    chmodSync(path, 0o600);
    utimesSync(path, 1, 1);
    expect(await leftByEarlierMirror(target, ['1'], Infinity)).toBe('1');
  } finally {
    await target.close();
  }
});
