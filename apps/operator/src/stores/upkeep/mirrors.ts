import { type Client, EnvCliError, type Mirror, type MirrorDefinition } from '@env-cli/client';
import { parseDurationMs } from '@env-cli/support';

import { type Finding, met, unmet } from '../conditions.ts';
import { hashOf } from '../ensure.ts';
import type { MirrorChoices, MirrorSpec } from '../store-spec.ts';
import type { Turn } from '../turn.ts';

const providers = { aws: 'aws-ssm', azure: 'azure-key-vault', gcp: 'gcp-secret-manager' } as const;
type Cloud = keyof typeof providers;

/** The start of the keys of `spec.mirrors` in the record. The namespace and the name follow, and a namespace has no dot. */
const listedKeyStart = 'mirrors.';

/** A mirror that the spec has, or once had. */
interface Entry {
  /** Its place in the spec, for the condition. */
  readonly field: string;
  readonly namespace: string;
  readonly name: string;
  readonly recordKey: string;
  /** Null if the spec no longer has the mirror. */
  readonly definition: MirrorDefinition | null;
  /** Whether the operator has defined this mirror with the name of the entry. */
  readonly isOwn: (existing: Mirror, recorded: string) => boolean;
  /** The start of the recorded value, by which `isOwn` recognizes the mirror. */
  readonly markOf: (mirror: Mirror) => string;
  readonly foreignProblem: string;
}

/** Keeps one mirror for each enabled cloud and each entry of `mirrors`. A mirror that fails affects only the returned finding. */
export async function keepMirrors(turn: Turn, leader: Client): Promise<Finding | null> {
  // A renamed mirror can have its target only after the old one is gone.
  const entries = [...cloudEntries(turn), ...listedEntries(turn)].toSorted(
    (one, other) => Number(one.definition !== null) - Number(other.definition !== null),
  );
  if (entries.length === 0) return null;
  const lists = new Map<string, readonly Mirror[]>();
  const problems: string[] = [];
  for (const entry of entries) {
    const { namespace } = entry;
    const mirrors = lists.get(namespace) ?? (await leader.mirrors.list({ namespace })).mirrors;
    lists.set(namespace, mirrors);
    const existing = mirrors.find(({ name }) => name === entry.name);
    const problem = await keepMirror(turn, leader, entry, existing).catch((error: unknown) => {
      if (error instanceof EnvCliError) return error.message;
      throw error;
    });
    if (problem !== null) problems.push(`${entry.field}: ${problem}`);
  }
  return problems.length === 0 ? met('Defined') : unmet('MirrorRefused', problems.join('; '));
}

async function keepMirror({ record }: Turn, leader: Client, entry: Entry, existing: Mirror | undefined): Promise<string | null> {
  const { namespace, name, recordKey, definition } = entry;
  const isOwn = existing !== undefined && entry.isOwn(existing, record.get(recordKey));
  if (definition === null) {
    // Workloads can still read the values at the target, so they stay.
    if (isOwn) await leader.mirrors.delete(name, { namespace, abandon: true });
    await record.write({ [recordKey]: null });
    return null;
  }
  if (existing && !isOwn) return entry.foreignProblem;
  // The cluster adds defaults to a definition, so it cannot be compared. The revision shows changes by others and by a restore.
  const recordOf = (mirror: Mirror): string => `${entry.markOf(mirror)}${hashOf([definition, mirror.modifyRevision])}`;
  if (existing && record.get(recordKey) === recordOf(existing)) return null;
  const { mirror } = await (existing
    ? leader.mirrors.update({ ...existing, scope: '', ...definition }, { namespace })
    : leader.mirrors.create(definition, { namespace }));
  await record.write({ [recordKey]: recordOf(mirror) });
  return null;
}

function cloudEntries({ store, record }: Turn): Entry[] {
  return (Object.keys(providers) as Cloud[]).flatMap((name): Entry | [] => {
    const { enabled, variables, scanInterval, ...options } = store.spec.cloudProviders?.[name] ?? {};
    const [recordKey, selector] = [`mirror-${name}`, `mirror/${name}`];
    if (!enabled && !record.get(recordKey)) return [];
    const target = { ...options, provider: providers[name] };
    return {
      field: `cloudProviders.${name}`,
      namespace: 'default',
      name,
      recordKey,
      definition: enabled ? { name, selector, target, ...choicesOf({ variables, scanInterval }) } : null,
      // A maintainer can choose this name and selector too, but only with the prefix of a team.
      isOwn: (existing, recorded) => (existing.prefix === '' || recorded !== '') && existing.selector === selector,
      markOf: () => '',
      foreignProblem: `the mirror ${name} exists with another selector or prefix. Delete it, or disable this cloud`,
    };
  });
}

function listedEntries({ store, record }: Turn): Entry[] {
  const specs = new Map(store.spec.mirrors?.map((spec) => [`${listedKeyStart}${spec.namespace}.${spec.name}`, spec]));
  const recordKeys = new Set([...specs.keys(), ...record.keys().filter((key) => key.startsWith(listedKeyStart))]);
  return [...recordKeys].map((recordKey) => {
    const [namespace = '', ...parts] = recordKey.slice(listedKeyStart.length).split('.');
    const [name, spec] = [parts.join('.'), specs.get(recordKey)];
    const definition = spec ? definitionOf(spec) : null;
    return {
      field: `mirrors[${namespace}/${name}]`,
      namespace,
      name,
      recordKey,
      definition,
      // The record can lack the last update, which gave the mirror the selection of the spec.
      isOwn: (existing, recorded) =>
        recorded.startsWith(identityOf(existing)) ||
        (recorded.startsWith(`${existing.createRevision} `) &&
          definition !== null &&
          existing.prefix === (definition.scope === '/' ? '' : (definition.scope ?? definition.prefix)) &&
          existing.selector === definition.selector),
      markOf: identityOf,
      foreignProblem:
        'the operator did not define the mirror with this name. Rename the entry, or delete that mirror with --abandon',
    };
  });
}

/** Revisions rise only with writes to environments, so a later mirror with the same name can have the same one. */
function identityOf({ createRevision, prefix, selector }: Mirror): string {
  return `${createRevision} ${hashOf([prefix, selector])} `;
}

function definitionOf({
  name,
  kind,
  options = {},
  scope,
  prefix = '',
  confirmPrefix,
  selector = '',
  drift,
  withdrawal,
  ...rest
}: MirrorSpec): MirrorDefinition {
  const target = { provider: 'generic', kind, options } as const;
  const names = { ...(scope && { scope }), ...(confirmPrefix && { confirmPrefix }) };
  return {
    name,
    prefix,
    selector,
    target,
    ...names,
    ...(drift && { drift }),
    ...(withdrawal && { withdrawal }),
    ...choicesOf(rest),
  };
}

/** Without these two fields, the mirror keeps its settings. A reset would write secrets to a store that must not have them. */
function choicesOf({ variables, scanInterval }: MirrorChoices): Partial<MirrorDefinition> {
  return { ...(variables && { variables }), ...(scanInterval && { scanIntervalMs: scanIntervalMsOf(scanInterval) }) };
}

/** The client refuses NaN. */
function scanIntervalMsOf(text: string): number {
  return text === 'default' ? 0 : (parseDurationMs(text) ?? NaN);
}
