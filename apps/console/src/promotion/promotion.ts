import { timestampMs } from '@bufbuild/protobuf/wkt';
import {
  planPromotion,
  planSelection,
  promotedState,
  promotionRecord,
  type PromotionStep,
  promotionWrite,
} from '@env-cli/editing';
import { encodeUtf8, hexOf, sha256 } from '@env-cli/support';
import type { Environment, Variable } from '@env-cli/wire/messages';

import { api } from '../api/clients.ts';
import { readEnvironments, type Shown } from '../api/environments.ts';
import { readPolicies } from '../api/findings.ts';
import { problemOf } from '../api/problem.ts';
import { read } from '../api/read.ts';
import { readRevealed } from '../api/revealed.ts';
import { readTemporaryValues } from '../api/temporary-values.ts';
import type { ActionInit } from '../api/write.ts';
import { namespace } from '../base/place.ts';
import { capitalized } from '../base/wording.ts';

/** The longest duration of a temporary value. */
const temporaryMsMax = 30 * 86_400_000;

/** The masked states that decide a promotion. */
export interface Promotion {
  readonly from: Shown;
  readonly to: Shown;
  /** The source at the last promotion. Null if there was none, or if that state was compacted. */
  readonly earlier: readonly Variable[] | null;
  readonly local: ReadonlySet<string>;
  /** The variables of the source that the promotion skips, because their values would stay in the target. `home` is empty at the home. */
  readonly temporary: { readonly names: readonly string[]; readonly home: string };
  readonly labels: Readonly<Record<string, string>>;
}

export async function readPromotion(names: readonly [source: string, target: string]): Promise<Promotion> {
  const [from, to] = (await readEnvironments(names)) as [Shown, Shown];
  const absent = [from, to].find(({ modifyRevision }) => modifyRevision === 0n);
  if (absent) throw new Error(`${absent.name} does not exist. Create it first.`);
  if (from.isEventual || to.isEventual)
    throw new Error('The leader does not respond, so the values can be out of date. Try again.');
  const region = from.home || (await api.regions.list({})).region;
  const record = promotionRecord(
    { name: from.name, region, createRevision: Number(from.createRevision), modifyRevision: Number(from.modifyRevision) },
    to,
    (content) => hexOf(sha256(encodeUtf8(content))),
  );
  if (record.kind === 'refused') throw new Error(capitalized(record.message));
  const rules = (await Promise.all([from, to].map(readPolicies))).flat().flatMap(({ kind }) => kind.value?.variables ?? []);
  return {
    from,
    to,
    earlier: (await promotedState(record.revision, (revision) => readAt(from, BigInt(revision)), problemOf))?.variables ?? null,
    local: new Set(rules.filter(({ local }) => local).map(({ name }) => name)),
    temporary: await temporaryOf(from),
    labels: record.labels,
  };
}

/** Only the home knows temporary values. In other regions, each value that ends soon enough counts as one. */
async function temporaryOf({ name, variables }: Shown): Promise<Promotion['temporary']> {
  const expiring = [...variables.values()].filter(({ expireTime, origin }) => expireTime !== undefined && origin === undefined);
  try {
    const values = expiring.length === 0 ? [] : await readTemporaryValues(name);
    return { names: values.map(({ variable }) => variable), home: '' };
  } catch (error) {
    const { reason, metadata } = problemOf(error);
    if (reason !== 'NOT_HOME') throw error;
    const ending = expiring.filter(({ expireTime }) => timestampMs(expireTime!) <= Date.now() + temporaryMsMax);
    return { names: ending.map((each) => each.name), home: metadata['home']! };
  }
}

async function readAt({ name, home }: Shown, revision: bigint): Promise<Environment> {
  const { environment } = await read(
    (options, call) => api.environments.get({ namespace, name, options: { ...options, revision } }, call),
    home,
  );
  return environment!;
}

/** `chosen` is null for all changes since the last promotion. */
export function stepsOf(
  { from, to, earlier, local, temporary }: Promotion,
  chosen: readonly string[] | null,
): PromotionStep<Variable>[] {
  const states = { source: from.variables, target: to.variables, local, sameParents: from.parents.join() === to.parents.join() };
  const steps =
    chosen === null
      ? planPromotion({ ...states, earlier: new Map(earlier?.map((each) => [each.name, each])) })
      : planSelection(states, chosen);
  return steps.filter(({ name }) => !temporary.names.includes(name));
}

/** Reveals the chosen secrets. A promotion of chosen variables is not recorded in the labels. */
export async function promotionActions(promotion: Promotion, chosen: readonly string[] | null): Promise<ActionInit[]> {
  const { unset, set } = await promotionWrite(stepsOf(promotion, chosen), async ({ name, modifyRevision }) => {
    const full = await readRevealed(promotion.from.name, name);
    if (full.modifyRevision !== modifyRevision) throw new Error(`${name} has changed in the source. Open this dialog again.`);
    return full;
  });
  return [
    { case: 'unset', value: { names: unset } },
    { case: 'set', value: { variables: set } },
    ...(chosen === null ? [{ case: 'label', value: { set: promotion.labels } } as const] : []),
  ];
}
