import type { PropertySection } from '@env-cli/keyspace';
import { ByteReader, ByteWriter } from '@env-cli/support';

/** Lets other environments use variables of a source. */
export interface LinkGrant {
  /** See {@link isInScope}. */
  readonly scope: string;
  /** Empty for all. */
  readonly variables: readonly string[];
}

/** The change of a source that caused the last change of a dependent. */
export interface Cause {
  readonly environment: string;
  readonly revision: number;
}

const writer = new ByteWriter();

/** A scope is a name, a folder that ends with `/`, or empty for the namespace. */
export function isInScope(scope: string, name: string): boolean {
  return scope === '' || scope === name || (scope.endsWith('/') && name.startsWith(scope));
}

/** An environment with templates has the property `parents` even without parents, so that apply need not search its variables. */
export function hasLinks(properties: PropertySection): boolean {
  return !properties.isEmpty && properties.get('parents') !== null;
}

export function hasLinkGrants(properties: PropertySection): boolean {
  return !properties.isEmpty && properties.get('linkGrants') !== null;
}

/** The mark for readers, from feature level 5 on. Only the home has the cause: see `readFrozen`. */
export function isMarkedFrozen(properties: PropertySection): boolean {
  return !properties.isEmpty && properties.get('frozen') !== null;
}

export function withFrozenMark(properties: PropertySection, isFrozen: boolean): PropertySection {
  return isMarkedFrozen(properties) === isFrozen ? properties : properties.with('frozen', isFrozen ? Uint8Array.of(1) : null);
}

export function parentsOf(properties: PropertySection): string[] {
  return listOf(properties.get('parents'), (reader) => reader.text());
}

export function withParents(properties: PropertySection, parents: readonly string[]): PropertySection {
  writer.varint(parents.length);
  for (const parent of parents) writer.text(parent);
  return properties.with('parents', writer.take());
}

/** Sorted by scope. */
export function linkGrantsOf(properties: PropertySection): LinkGrant[] {
  return listOf(properties.get('linkGrants'), readLinkGrant);
}

export function withLinkGrants(properties: PropertySection, grants: readonly LinkGrant[]): PropertySection {
  const sorted = grants
    .map(({ scope, variables }) => ({ scope, variables: [...new Set(variables)].toSorted() }))
    .toSorted((a, b) => (a.scope < b.scope ? -1 : 1));
  return properties.with('linkGrants', grants.length === 0 ? null : writeLinkGrants(writer, sorted).take());
}

export function writeLinkGrants(to: ByteWriter, grants: readonly LinkGrant[]): ByteWriter {
  to.varint(grants.length);
  for (const { scope, variables } of grants) {
    to.text(scope).varint(variables.length);
    for (const name of variables) to.text(name);
  }
  return to;
}

export function readLinkGrant(reader: ByteReader): LinkGrant {
  return { scope: reader.text(), variables: reader.list(() => reader.text()) };
}

export function causesOf(properties: PropertySection): Cause[] {
  return listOf(properties.get('causes'), (reader) => ({ environment: reader.text(), revision: reader.varint() }));
}

export function withCauses(properties: PropertySection, causes: readonly Cause[]): PropertySection {
  if (causes.length === 0) return properties.with('causes', null);
  writer.varint(causes.length);
  for (const { environment, revision } of causes) writer.text(environment).varint(revision);
  return properties.with('causes', writer.take());
}

function listOf<T>(bytes: Uint8Array | null, readItem: (reader: ByteReader) => T): T[] {
  return bytes === null ? [] : new ByteReader(bytes).list(readItem);
}
