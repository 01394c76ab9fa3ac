import { type AdoptionListener, type AdoptionPlan, type AdoptionReport, executeAdoption } from '@env-cli/adoption';

import { loginState } from '../api/login.ts';
import { queries } from '../api/queries.ts';
import { namespace } from '../base/place.ts';
import { Store } from '../base/store.ts';
import { announce } from '../controls/notice.tsx';
import { adoptionCalls } from './adoption-calls.ts';

/** The fields of the dialog, by their names. They name a store, and contain none of its values. */
export type AdoptionInput = Readonly<Record<string, string>>;

export type AdoptionProgress = Parameters<AdoptionListener>[0];

type RunState =
  | { readonly kind: 'running'; readonly progress: AdoptionProgress; readonly stop: () => void }
  /** `error` is null if the user has stopped it. */
  | { readonly kind: 'stopped'; readonly importedCount: number; readonly error: unknown }
  | { readonly kind: 'ended'; readonly report: AdoptionReport };

export type AdoptionRun = { readonly input: AdoptionInput } & (
  | ({ readonly plan: AdoptionPlan } & RunState)
  /** The page was loaded again before the adoption was complete. */
  | { readonly kind: 'interrupted' }
);

const storageKey = `adoption ${namespace}`;
const saved = sessionStorage.getItem(storageKey);

/** The one adoption of this tab. It continues without its dialog. */
export const adoptionRun = new Store<AdoptionRun | null>(
  saved === null ? null : { kind: 'interrupted', input: JSON.parse(saved) as AdoptionInput },
);

addEventListener('beforeunload', (event) => {
  if (loginState.get() !== null && adoptionRun.get()?.kind === 'running') event.preventDefault();
});

export const isComplete = (run: AdoptionRun): boolean => run.kind === 'ended' && run.report.problems.length === 0;

export function forgetAdoption(): void {
  sessionStorage.removeItem(storageKey);
  adoptionRun.set(null);
}

/** Executes a confirmed plan. Its outcome is in {@link adoptionRun}. */
export async function runAdoption(input: AdoptionInput, plan: AdoptionPlan): Promise<void> {
  const set = (state: RunState): void => adoptionRun.set({ input, plan, ...state });
  const stopper = new AbortController();
  const stop = (): void => stopper.abort();
  let importedCount = 0;
  set({ kind: 'running', progress: { stage: 'import', done: 0, total: 0 }, stop });
  try {
    sessionStorage.setItem(storageKey, JSON.stringify(input));
    const report = await executeAdoption(adoptionCalls(stopper.signal), plan, (progress, { environments }) => {
      importedCount = environments.length;
      set({ kind: 'running', progress, stop });
    });
    set({ kind: 'ended', report });
  } catch (error) {
    set({ kind: 'stopped', importedCount, error: error === stopper.signal.reason ? null : error });
  }
  const isDone = isComplete(adoptionRun.get()!);
  if (isDone) sessionStorage.removeItem(storageKey);
  announce(`The import for ${plan.choices.name} is ${isDone ? 'done' : 'incomplete. The page of mirrors has the report'}.`);
  await queries.invalidateQueries({ queryKey: ['mirrors'] });
}
