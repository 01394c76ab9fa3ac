import type { Verb } from '@env-cli/access';
import { DriftPolicy, type Mirror } from '@env-cli/wire';

import { environmentName, namePrefix, namespaceOf, scopeNames } from '../requests/requested-names.ts';
import { type Demand, forAll, forOne, forSome } from './demand.ts';

interface InNamespace {
  readonly namespace: string;
}

/** The start of all names that a requested mirror can select. */
export function prefixOfMirror({ scope, prefix }: Mirror): string {
  if (scope === '') return namePrefix(prefix, 'mirror.prefix');
  return scope === '/' ? '' : scopeNames(scope, 'mirror.scope');
}

/** The rights for a definition, for all environments that the mirror can select. It can send all of their secrets to its target. */
export function definesMirror({ mirror }: { readonly mirror?: Mirror | undefined }): readonly Demand[] {
  if (mirror === undefined) return [];
  const prefix = prefixOfMirror(mirror);
  return verbsOfMirror(mirror.drift === DriftPolicy.IMPORT).map((verb) => forAll(verb, namespaceOf(mirror), prefix));
}

/** The rights that a mirror uses for its deliveries. */
export function verbsOfMirror(isImporting: boolean): readonly Verb[] {
  return isImporting ? ['mirror', 'reveal', 'write'] : ['mirror', 'reveal'];
}

/** The caller sees mirrors of environments that it can read. */
export function readsMirrors(request: InNamespace): readonly Demand[] {
  return [forSome('read', namespaceOf(request), '')];
}

/** The handler checks the right for the selection of the mirror. */
export function controlsMirrors(request: InNamespace): readonly Demand[] {
  return [forSome('mirror', namespaceOf(request), '')];
}

interface StoredRequest extends InNamespace {
  readonly name: string;
  readonly environment: string;
}

/** A comparison shows whether a secret of the cluster has a certain value. */
export function comparesStored(request: StoredRequest): readonly Demand[] {
  return [...controlsMirrors(request), forOne('reveal', namespaceOf(request), environmentOf(request))];
}

export function importsStored(request: StoredRequest): readonly Demand[] {
  return [...comparesStored(request), forOne('write', namespaceOf(request), environmentOf(request))];
}

/** The handler checks the rights for the mirror that it proposes. */
export function surveysStore({ mirror }: { readonly mirror?: Mirror | undefined }): readonly Demand[] {
  return controlsMirrors({ namespace: mirror?.namespace ?? '' });
}

export function adoptsStored({
  mirror,
  environment,
}: {
  readonly mirror?: Mirror | undefined;
  readonly environment: string;
}): readonly Demand[] {
  return importsStored({ namespace: mirror?.namespace ?? '', name: '', environment });
}

/** An environment of a store has the same name in the cluster, unless the request names another one. */
export function environmentOf({ environment, name }: Pick<StoredRequest, 'name' | 'environment'>): string {
  return environmentName(environment || name, 'environment');
}
