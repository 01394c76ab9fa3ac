import { type Edit, isDerived, type PendingChange, startOf } from '@env-cli/editing';
import {
  type FileVariables,
  type ImportFormat,
  losesValue,
  parseVariables,
  requestBytesMax,
  type StructureOptions,
  withContainers,
  withUsers,
} from '@env-cli/formats';
import { SecretMatch, VariableType } from '@env-cli/wire/messages';

import { api } from '../api/clients.ts';
import { readEnvironments } from '../api/environments.ts';
import { isFolder, namespace } from '../base/place.ts';
import { formatBytes } from '../base/wording.ts';
import { dialogWords } from './import-advice.ts';

export interface ReadingOptions extends StructureOptions {
  readonly format: ImportFormat | null;
  /** Defaults to text. */
  readonly references?: 'text' | 'templates' | 'values';
}

export async function parseFile(file: File, options: ReadingOptions): Promise<FileVariables> {
  if (file.size > requestBytesMax)
    throw new Error(`${file.name} has ${formatBytes(file.size)}. The limit is ${formatBytes(requestBytesMax)}.`);
  const parsed = await parseVariables(file.name, new Uint8Array(await file.arrayBuffer()), {
    ...options,
    resolveReferences: options.references === 'values',
    templates: options.references === 'templates',
    words: dialogWords,
  });
  if (Object.keys(parsed.values).length === 0) throw new Error(`${file.name} contains no variables.`);
  return parsed;
}

/** Proposes `shop/staging` for the file `.env.staging` in the folder `shop/`. */
export function proposedName(place: string, fileName: string): string {
  if (!isFolder(place)) return place;
  const stage = fileName
    .toLowerCase()
    .split('.')
    .findLast((part) => /^(?!(env|json|ya?ml|properties|txt)$)[a-z0-9][a-z0-9_-]*$/.test(part));
  return `${place || 'app/'}${stage ?? 'dev'}`;
}

/** An import deletes nothing, and unmarks no secret. Secrets that are known to be equal are no changes. */
export async function changesOfImport(
  name: string,
  { values, templates = {}, secretNames, jsonNames, comments, resolved = [] }: FileVariables,
  marks: ReadonlyMap<string, boolean>,
  keepsComments: boolean,
): Promise<PendingChange[]> {
  const [present] = await readEnvironments([name]);
  const all = Object.entries(values).map(([variable, value]) => ({ start: startOf(present!, variable), value }));
  const candidates = all
    .filter(({ start }) => start.base?.valueHash && start.home === '')
    .map(({ start, value }) => ({ name: start.name, content: { case: 'value', value } as const }));
  const results = candidates.length === 0 ? [] : (await api.environments.compareSecrets({ namespace, name, candidates })).results;
  const equal = new Set(results.filter(({ match }) => match === SecretMatch.EQUAL).map((result) => result.name));
  const isSecret = (variable: string): boolean => {
    const now = present!.variables.get(variable);
    return now?.secret === true || (marks.get(variable) !== false && now?.value !== values[variable]);
  };
  const secrets = Object.keys(values).filter(isSecret);
  // A resolved reference is a copy, which the mark of its source does not reach.
  const containers = withContainers(secrets, resolved);
  return all.flatMap(({ start, value }): PendingChange[] => {
    const { base } = start;
    const getsMark = (secretNames?.has(start.name) === true || containers.has(start.name)) && base?.secret !== true;
    const getsType = jsonNames?.has(start.name) === true && base?.type !== VariableType.JSON;
    const template = Object.hasOwn(templates, start.name) ? templates[start.name] : undefined;
    const isEqual = template === undefined ? equal.has(start.name) || base?.value === value : base?.template?.text === template;
    const comment = keepsComments ? comments?.get(start.name) : undefined;
    const described = comment !== undefined && comment !== base?.comment && { comment };
    if (!getsMark && !getsType && isEqual) return described && !isDerived(base) ? [{ ...start, edit: described }] : [];
    const isMarked = getsMark || marks.get(start.name) !== false;
    const edit: Edit = {
      ...(template === undefined ? { value } : { template }),
      ...((base === undefined || (isMarked && !base.secret && (getsMark || !isEqual))) && { secret: isMarked }),
      ...(getsType && { type: VariableType.JSON }),
      ...described,
    };
    return [{ ...start, edit }];
  });
}

/** The changes that would replace a value by an empty one or a placeholder, or by a value that was built from such a one. */
export function lossesAmong(changes: readonly PendingChange[], { resolved = [] }: FileVariables): PendingChange[] {
  const lost = changes
    .filter(({ edit, base }) => edit?.value !== undefined && losesValue(edit.value, base))
    .map(({ name }) => name);
  const names = withUsers(lost, resolved);
  return changes.filter(({ name }) => names.has(name));
}
