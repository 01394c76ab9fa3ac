import { shellWord } from '@env-cli/support';

import { formatCount, formatSize, oneLine } from '../../output/text.ts';
import { type Finding, findingsListedMax, type FoundPlace } from './scanner.ts';

/** The result of a scan, as `-o json` prints it. */
export interface ScanReport {
  readonly findings: readonly Finding[];
  /** Whether there are no gaps. */
  readonly complete: boolean;
  readonly gaps: readonly string[];
  readonly notes: readonly string[];
  readonly counts: Readonly<Record<'findings' | 'allowed' | 'files' | 'bytes' | 'environments' | 'secrets' | 'tooShort', number>>;
}

const shortIdLength = 12;

export function describeSecret({ environment, variable, inUse, part, personal }: Finding): string {
  return `${part ? 'a part of ' : ''}${environment}:${variable} (${personal ? 'your personal value' : inUse ? 'in use' : 'earlier value'})`;
}

export function describePlace({ source, path, entry, line, commit, ignored }: FoundPlace): string {
  const file = oneLine(`${path ?? source}${entry === undefined ? '' : `!/${entry}`}`);
  const place = `${file}${line === null ? '' : `:${line}`}${source === 'file name' ? ' (file name)' : ''}${ignored ? ' (ignored by Git)' : ''}`;
  return commit === null ? place : `${place} in ${commit.slice(0, shortIdLength)}`;
}

/** The lines for standard error: what was left out, the result, and the next steps. */
export function messagesOf({ findings, complete, gaps, notes, counts }: ScanReport, credentialCount: number): string[] {
  const count = counts.findings + credentialCount;
  const result = count > 0 ? formatCount(count, 'finding') : 'No findings';
  const input = `${counts.files === 0 ? '' : `${formatCount(counts.files, 'file')} with `}${formatSize(counts.bytes)}`;
  const searched = `${formatCount(counts.secrets, 'secret')} of ${formatCount(counts.environments, 'environment')}`;
  return [
    ...notes.map((note) => `Note: ${note}`),
    ...gaps.map((gap) => `Not searched: ${gap}`),
    `${result}${complete ? '' : ', and the scan is incomplete'}. Searched ${input} for ${searched}.`,
    ...(counts.findings > findings.length ? [`Only the first ${formatCount(findingsListedMax, 'finding')} are listed.`] : []),
    ...nextStepsOf(findings),
  ];
}

/** The variable in use with the most findings, as `--allow` takes it. */
function mostFound(findings: readonly Finding[]): string {
  const counts = new Map<string, number>();
  for (const { environment, variable, inUse } of findings)
    if (inUse) counts.set(`${environment}:${variable}`, (counts.get(`${environment}:${variable}`) ?? 0) + 1);
  return [...counts].toSorted(([, a], [, b]) => b - a)[0]![0];
}

function nextStepsOf(findings: readonly Finding[]): string[] {
  const [present, earlier] = [true, false].map((wanted) => findings.find(({ inUse }) => inUse === wanted));
  const steps: string[] = [];
  if (present !== undefined)
    steps.push('Remove each value. If it has left this machine, also replace the secret: see docs/security/leak.md.');
  const shared = findings.find(({ inUse, personal }) => inUse && !personal);
  if (shared !== undefined)
    steps.push(
      `To see what uses it, run 'env-cli uses ${shellWord(shared.environment)} ${shellWord(shared.variable)} --copies'.`,
    );
  if (present !== undefined)
    steps.push(
      `To accept a value that may be public, such as a development password, add --allow ${shellWord(mostFound(findings))}.`,
    );
  if (earlier !== undefined)
    steps.push(
      `An earlier value can still be valid. Revoke it at its provider, then remove it or add --allow ${shellWord(`${earlier.environment}:${earlier.variable}:earlier`)}.`,
    );
  return steps;
}
