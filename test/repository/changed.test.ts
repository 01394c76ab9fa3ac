import { existsSync, globSync } from 'node:fs';
import { matchesGlob } from 'node:path';

import { expect, test } from '@jest/globals';

import { chooseSuites, describeChoice } from '../../tools/tests/changed.ts';
import { expectedMinutesOf, recordedSuites } from '../../tools/tests/costs.ts';
import { isInFolders, subjects } from '../../tools/tests/subjects.ts';
import { allSuites, tierOf } from '../../tools/tests/tier.ts';

const suites = allSuites();
const slower = (...files: string[]): string[] => chooseSuites(files, suites).suites.filter((suite) => tierOf(suite) !== 'quick');

test('each folder and pattern of a subject exists', () => {
  const all = Object.values(subjects);
  expect(all.flatMap(({ folders }) => folders).filter((folder) => !existsSync(folder))).toEqual([]);
  expect(
    all.flatMap((subject) => subject.suites).filter((pattern) => !suites.some((suite) => matchesGlob(suite, pattern))),
  ).toEqual([]);
});

test('each platform, SDK and program of the command line is a subject', () => {
  const folders = globSync(['libs/mirrors/providers/*/', 'sdk/*/', 'apps/cli/src/programs/*/'], {
    exclude: ['libs/mirrors/providers/{common,file,registry}', '**/*.*'],
  });
  expect(folders).toContain('sdk/go');
  expect(folders.filter((folder) => !Object.values(subjects).some((subject) => isInFolders(subject, `${folder}/a`)))).toEqual([]);
});

test.each(Object.entries(subjects))(
  'a change of %s selects slower suites that take less than ten minutes',
  (name, { folders }) => {
    const choice = chooseSuites([`${folders[0]}/changed.ts`], suites);
    expect(choice).toMatchObject({ subjects: [name], otherFiles: [] });
    expect(choice.suites.some((suite) => tierOf(suite) !== 'quick')).toBe(true);
    expect(expectedMinutesOf(choice.suites)).toBeLessThan(9);
  },
);

test('a change of one cloud selects its suites and none of another cloud', () => {
  const chosen = slower('libs/mirrors/providers/azure/src/index.ts');
  expect(chosen).toContain('libs/mirrors/providers/azure/src/conformance.platforms.test.ts');
  expect(chosen.filter((suite) => suite.startsWith('libs/mirrors/providers/aws'))).toEqual([]);
});

test('a changed suite runs whatever it costs, and a changed page or a deleted suite adds nothing', () => {
  const suite = 'test/operations/machines/upgrade.long.test.ts';
  expect(slower(suite, 'test/operations/machines/README.md', 'test/gone.system.test.ts')).toEqual([suite]);
});

test('a change outside of all subjects selects the suites beside it, and names the command for the others', () => {
  const file = 'libs/state/log-file/src/index.ts';
  expect(new Set(slower(file).map((suite) => suite.split('/src/')[0]))).toEqual(new Set(['libs/state/log-file']));
  expect(describeChoice(chooseSuites([file], suites))).toContain(`${file}. To run them: npm test -- --tier=system,platforms`);
});

test('a change of the declaration of a program selects the suites of the program', () => {
  expect(slower('apps/cli/src/verbs/rotate/rotate-command.ts')).toEqual(slower('apps/cli/src/programs/rotator/index.ts'));
});

test('a change of a page of the manual names the command for the suites that run pages', () => {
  expect(chooseSuites(['docs/programs/agent.md', 'CHANGELOG.md'], suites).otherFiles).toEqual(['docs/programs/agent.md']);
});

test('test/costs.json names only suites that exist', () => {
  expect(recordedSuites.filter((suite) => !suites.includes(suite))).toEqual([]);
});
