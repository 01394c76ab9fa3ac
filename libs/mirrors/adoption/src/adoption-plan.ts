/** The steps of an adoption, which the SDK, the command line and the console share: the plan, the probe, and the execution. */
import { create } from '@bufbuild/protobuf';
import { CloudsAdoptRequestSchema, type Mirror, type MirrorsTestResponse } from '@env-cli/wire/messages';

import type { AdoptionCalls } from './adoption-calls.ts';
import { type AdoptionChoices, type LeftObject, type StoreSurvey, surveyStore } from './store-survey.ts';

/** `AdoptedEnvironment` of the SDK describes the fields. */
export interface EnvironmentAdoption {
  readonly environment: string;
  readonly storedName: string;
  readonly adoptedCount: number;
  readonly ownedCount: number;
  readonly createdCount: number;
  readonly replacedVariables: readonly string[];
  readonly otherMirrors: readonly string[];
}

/** What an adoption would do, or has done. It contains no values. */
export interface AdoptionReport {
  readonly environments: readonly EnvironmentAdoption[];
  readonly skipped: readonly LeftObject[];
  readonly problems: readonly string[];
  /** Absent until all environments were read. */
  readonly notes?: readonly string[];
}

export interface AdoptionPlan extends AdoptionReport {
  readonly choices: AdoptionChoices;
  readonly survey: StoreSurvey;
}

/** `done` and `total` count objects. `report` grows with the later environments. */
export type AdoptionListener = (
  progress: { readonly stage: 'plan' | 'import'; readonly done: number; readonly total: number },
  report: AdoptionReport,
) => void;

/** Refusals that concern one environment. Any other error ends the adoption. */
const environmentCodes: readonly string[] = ['FAILED_PRECONDITION', 'INVALID_ARGUMENT', 'PERMISSION_DENIED', 'ABORTED'];

/** Only reads. */
export async function planAdoption(
  calls: AdoptionCalls,
  choices: AdoptionChoices,
  listener: AdoptionListener,
): Promise<AdoptionPlan> {
  const survey = await surveyStore(calls, choices);
  return { choices, survey, ...(await visit(calls, { choices, survey }, 'plan', listener)) };
}

/** Checks the permissions of the members with a temporary object in the store. */
export async function probeAdoption(
  calls: AdoptionCalls,
  { survey }: AdoptionPlan,
): Promise<{ readonly test: MirrorsTestResponse; readonly problems: readonly string[] }> {
  const test = await calls.test(survey.mirror);
  const problems = test.steps
    .filter(({ result }) => result === 'failed')
    .map(({ action, missingPermissions, detail }) => {
      const cause = missingPermissions.length === 0 ? detail : `allow ${missingPermissions.join(', ')}`;
      return `The members cannot ${action} an object in the store: ${cause}.`;
    });
  return { test, problems };
}

/** Imports the values of a plan without problems, and stores its mirror. The report lists only the imported environments. */
export async function executeAdoption(
  calls: AdoptionCalls,
  plan: AdoptionPlan,
  listener: AdoptionListener,
): Promise<AdoptionReport> {
  const { mirror, current } = plan.survey;
  // An existing mirror must know the spelling of an environment before it selects it. A new one must only see the imported values.
  if (current !== null && hasNewAdoption(mirror, current)) await calls.update(mirror);
  const report = await visit(calls, plan, 'import', listener);
  if (current === null) await calls.create(mirror);
  else if (current.failedCount > 0n) await calls.retry(mirror);
  return report;
}

function hasNewAdoption({ adoption }: Mirror, { adoption: before }: Mirror): boolean {
  return adoption?.managed !== (before?.managed ?? false) || adoption.spellings.length !== (before?.spellings.length ?? 0);
}

/** Plans or imports the environments, one after the other. */
async function visit(
  calls: AdoptionCalls,
  { choices, survey }: Pick<AdoptionPlan, 'choices' | 'survey'>,
  stage: 'plan' | 'import',
  listener: AdoptionListener,
): Promise<AdoptionReport> {
  const { name, overwrite, allowEmpty, merge, reason = `adopted by mirror ${name}` } = choices;
  const apply = stage === 'import';
  const fields = { mirror: survey.mirror, apply, overwrite, allowEmpty, merge, reason };
  const report = { environments: [] as EnvironmentAdoption[], skipped: [...survey.skipped], problems: [] as string[] };
  const total = survey.found.reduce((sum, { keys }) => sum + keys.length, 0);
  let done = 0;
  let example = '';
  listener({ stage, done, total }, report);
  for (const { environment, name: storedName, keys } of survey.found) {
    try {
      const response = await calls.adopt(create(CloudsAdoptRequestSchema, { ...fields, environment, keys: [...keys] }));
      const { adoptedCount, ownedCount, createdCount, replacedVariables, otherMirrors, conflicts } = response;
      const counts = { adoptedCount: Number(adoptedCount), ownedCount: Number(ownedCount), createdCount: Number(createdCount) };
      const isRefused = apply && conflicts.length > 0;
      if (!isRefused && adoptedCount + ownedCount + createdCount > 0n)
        report.environments.push({ environment, storedName, ...counts, replacedVariables, otherMirrors });
      example ||= response.renamingExample;
      report.skipped.push(...response.skipped.map((each) => ({ key: each.key, reason: each.reason })));
      report.problems.push(...conflicts.map((conflict) => `${environment}: ${conflict}.`));
    } catch (error) {
      const refusal = calls.refusalOf(error);
      if (refusal === null || !environmentCodes.includes(refusal.code)) throw error;
      report.problems.push(`${environment}: ${refusal.message.replace(/\.?$/, '.')}`);
    }
    done += keys.length;
    listener({ stage, done, total }, report);
  }
  const notes = [example, ...survey.notes].filter((note) => note !== '');
  return { ...report, notes, skipped: report.skipped.toSorted((a, b) => (a.key < b.key ? -1 : 1)) };
}
