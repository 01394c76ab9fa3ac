import { oneObjectPerEnvironment, plainValuesToParameters } from './advice-moves.ts';
import { fewerScans, fewerVersions, standardTier } from './advice-options.ts';
import type { AdvisedMirror, AdvisedStore, Proposal } from './advice-store.ts';
import { foreignVersions } from './advice-versions.ts';
import type { CostInput } from './inventory.ts';
import { monthlyCostOf } from './monthly-cost.ts';

/** A change that makes a store cheaper, as `CostAdvice` of the API describes it. */
export interface Advice extends Pick<Proposal, 'kind' | 'subject' | 'change'> {
  readonly effort: string;
  readonly savingUsd: number;
  readonly confidence: 'high' | 'medium';
  readonly programsMustChange: boolean;
  readonly commands: string[];
  readonly commandsBeforeChange: number;
}

/** Smaller savings are not worth a change. */
const savingUsdMin = 0.01;

/** Finds safe changes that lower the cost of a store, the largest saving first. Each saving assumes that the other changes are not made. */
export function adviceFor(store: AdvisedStore): Advice[] {
  const usd = usdOf(store.input);
  // A store with an unknown price has no known saving.
  if (!(usd >= savingUsdMin)) return [];
  const isAssumed = store.input.objects.some((object) => object.isAssumed);
  return proposalsFor(store)
    .filter((proposal) => proposal !== null)
    .map(({ after, effort, isUncertain, commands, lastCommands, ...description }): Advice => ({
      ...description,
      effort: [...effort, ...(commands.length === 0 ? [] : notesOf(store.mirror))].join(' '),
      savingUsd: after.reduce((rest, input) => rest - usdOf(input), usd),
      confidence: isAssumed || isUncertain ? 'medium' : 'high',
      programsMustChange: lastCommands !== undefined,
      commands: [...commands, ...(lastCommands ?? [])],
      commandsBeforeChange: lastCommands === undefined ? 0 : commands.length,
    }))
    .filter(({ savingUsd }) => savingUsd >= savingUsdMin)
    .toSorted((a, b) => b.savingUsd - a.savingUsd);
}

function proposalsFor(store: AdvisedStore): readonly (Proposal | null)[] {
  const { mirror, target, isListed } = store;
  const tier = (): Proposal | null => (target.provider === 'aws-ssm' ? standardTier(store) : null);
  if (mirror === null) return [tier(), foreignVersions(store)];
  if (mirror.state === 'stopped') return [];
  if (mirror.state === 'failing' || !isListed) return [fewerScans(store, mirror)];
  // With the policy `leave`, the old objects would stay.
  const canMove = mirror.onLeave === 'delete' && target.layout === 'per-variable';
  const moves = canMove ? [oneObjectPerEnvironment(store, mirror), plainValuesToParameters(store, mirror)] : [];
  return [fewerScans(store, mirror), fewerVersions(store, mirror), foreignVersions(store), tier(), ...moves];
}

function notesOf(mirror: AdvisedMirror | null): readonly string[] {
  return [
    ...(mirror?.isProtected ? ['The mirror delivers protected environments, so its change needs the right administer.'] : []),
    ...(mirror?.regions === 'follow-home' ? ['Run each command in all regions that have this mirror.'] : []),
  ];
}

/** NaN if a price is not known. */
function usdOf(input: CostInput): number {
  return monthlyCostOf(input).usd ?? Number.NaN;
}
