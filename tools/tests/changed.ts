/** Chooses the suites of `npm run test:changed`. All paths are relative to the repository. */
import { spawnSync } from 'node:child_process';
import { dirname } from 'node:path';

import { costOf, expectedMinutesOf, suitesThatFit } from './costs.ts';
import { hasSuite, isInFolders, subjects } from './subjects.ts';
import { tierOf } from './tier.ts';

/** Long suites join the choice while its expected time stays below this. The rest of ten minutes is for the build and a slower machine. */
const minutesMax = 7;
const shownFilesMax = 5;

export interface Choice {
  readonly subjects: readonly string[];
  readonly suites: readonly string[];
  /** The long suites of the subjects for which the time does not suffice. */
  readonly leftOut: readonly string[];
  /** The changed files that belong to no subject, and that suites of other folders can depend on. Suites run the pages of the manual too. */
  readonly otherFiles: readonly string[];
}

/** The quick tier, the changed suites, the suites of the changed subjects, and the suites beside a changed file. */
export function chooseSuites(changedFiles: readonly string[], allSuites: readonly string[]): Choice {
  const sources = changedFiles.filter((file) => !file.endsWith('.test.ts') && !file.endsWith('.md'));
  const pages = changedFiles.filter((file) => /^(README|docs\/(?!decisions\/).+)\.md$/.test(file));
  const changed = Object.entries(subjects).filter(([, subject]) => sources.some((file) => isInFolders(subject, file)));
  const folders = new Set(sources.map((file) => dirname(file)));
  const related = allSuites.filter(
    (suite) => folders.has(dirname(suite)) || changed.some(([, subject]) => hasSuite(subject, suite)),
  );
  const required = allSuites.filter(
    (suite) => tierOf(suite) === 'quick' || changedFiles.includes(suite) || (tierOf(suite) !== 'long' && related.includes(suite)),
  );
  const long = byPriority(related.filter((suite) => !required.includes(suite)));
  const suites = suitesThatFit(required, long, minutesMax);
  return {
    subjects: changed.map(([name]) => name),
    suites,
    leftOut: long.filter((suite) => !suites.includes(suite)),
    otherFiles: [...sources, ...pages].filter((file) => !changed.some(([, subject]) => isInFolders(subject, file))),
  };
}

/** The suites of a single subject come before those that several subjects share, and short ones before long ones. */
function byPriority(suites: readonly string[]): string[] {
  const shared = new Set(suites.filter((suite) => Object.values(subjects).filter((each) => hasSuite(each, suite)).length > 1));
  return suites.toSorted((a, b) => Number(shared.has(a)) - Number(shared.has(b)) || costOf(a).duration - costOf(b).duration);
}

export function describeChoice({ subjects: names, suites, leftOut, otherFiles }: Choice): string {
  const slower = suites.filter((suite) => tierOf(suite) !== 'quick').toSorted();
  const lines = [
    `Changed subjects: ${names.join(', ') || 'none'}`,
    [`Suites beside the quick tier: ${slower.length}`, ...slower].join('\n  '),
  ];
  if (leftOut.length > 0) lines.push(`To run the long suites that are left out: npm test -- ${leftOut.toSorted().join(' ')}`);
  if (otherFiles.length > 0) {
    const shown = otherFiles.slice(0, shownFilesMax).join(', ') + (otherFiles.length > shownFilesMax ? ', …' : '');
    lines.push(`Other suites can depend on ${shown}. To run them: npm test -- --tier=system,platforms`);
  }
  return [...lines, `Expected time on two cores: ${Math.ceil(expectedMinutesOf(suites))} min`].join('\n');
}

/** The files that were changed, added or deleted since this branch left a commit. Later changes of another branch do not count. */
export function filesChangedSince(commit: string): string[] | 'no-clone' | 'no-commit' {
  const added = gitFiles('ls-files', '-z', '--others', '--exclude-standard');
  if (added === null) return 'no-clone';
  const changed = gitFiles('diff', '-z', '--name-only', '--no-renames', '--merge-base', '--end-of-options', commit, '--');
  return changed === null ? 'no-commit' : [...changed, ...added];
}

function gitFiles(...args: readonly string[]): string[] | null {
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8' });
  return status === 0 ? stdout.split('\0').filter((file) => file !== '') : null;
}
