import { reliableNetwork } from './network.ts';
import type { RunSettings } from './settings.ts';
import { type Run, type RunOptions, simulate } from './simulate.ts';

/** A reduction of a run. Null keeps the setting of the seed. */
export interface Reduction {
  readonly members: number | null;
  readonly clients: number | null;
  /** The duration of the faults. */
  readonly faultsMs: number | null;
  /** The numbers of the remaining faults. */
  readonly faults: readonly number[] | null;
  /** No lost, duplicated or slow messages. */
  readonly calm: boolean;
  /** No crashes at crash points. */
  readonly deathless: boolean;
}

export const unreduced: Reduction = { members: null, clients: null, faultsMs: null, faults: null, calm: false, deathless: false };

/** The options of a reduced run. */
export function optionsOf({
  members,
  clients,
  faultsMs,
  faults,
  calm,
  deathless,
}: Reduction): Pick<RunOptions, 'reduce' | 'keepsFault'> {
  return {
    reduce: (drawn: RunSettings): RunSettings => ({
      ...drawn,
      memberCount: members ?? drawn.memberCount,
      clients: { ...drawn.clients, clients: clients ?? drawn.clients.clients },
      faultsMs: faultsMs ?? drawn.faultsMs,
      weather: calm ? reliableNetwork : drawn.weather,
      crashProbability: deathless ? 0 : drawn.crashProbability,
    }),
    keepsFault: (number) => faults === null || faults.includes(number),
  };
}

/** The flags that replay a reduced run. */
export function flagsOf({ members, clients, faultsMs, faults, calm, deathless }: Reduction): string {
  return [
    members === null ? '' : ` --members ${members}`,
    clients === null ? '' : ` --clients ${clients}`,
    faultsMs === null ? '' : ` --faults-ms ${faultsMs}`,
    faults === null ? '' : ` --faults ${faults.join(',') || 'none'}`,
    calm ? ' --calm' : '',
    deathless ? ' --deathless' : '',
  ].join('');
}

/** Maximum number of attempts to shrink a run. */
const triesMax = 150;

/** Searches for the smallest run of the seed that breaks the same rule. */
export function shrink(failed: Run): { readonly reduction: Reduction; readonly run: Run; readonly tries: number } {
  const rule = failed.violation?.rule;
  let reduction = unreduced;
  let run = failed;
  let tries = 0;
  const attempt = (candidate: Partial<Reduction>): boolean => {
    if (tries >= triesMax) return false;
    tries++;
    const next = { ...reduction, ...candidate };
    const result = simulate({ seed: failed.seed, ...optionsOf(next) });
    // A run with more events is not easier to read, even if it has fewer faults.
    if (result.violation?.rule !== rule || result.events > failed.events) return false;
    reduction = next;
    run = result;
    return true;
  };
  for (let faultsMs = Math.ceil(run.virtualMs); faultsMs > 100; faultsMs = Math.floor(faultsMs / 2))
    if (faultsMs < run.settings.faultsMs && !attempt({ faultsMs })) break;
  attempt({ deathless: true });
  attempt({ calm: true });
  for (const members of [2, 3, 4, 5, 6]) if (members < run.settings.memberCount && attempt({ members })) break;
  if (run.settings.clients.clients > 1) attempt({ clients: 1 });
  let faults = run.faultNumbers;
  if (attempt({ faults: [] })) return { reduction, run, tries };
  for (let size = Math.ceil(faults.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let at = 0; at < faults.length;) {
      const fewer = [...faults.slice(0, at), ...faults.slice(at + size)];
      if (attempt({ faults: fewer })) faults = fewer;
      else at += size;
    }
  }
  return { reduction, run, tries };
}
