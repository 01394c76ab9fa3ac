import { isDeepStrictEqual, inspect } from 'node:util';

import { getEnvironment, linkGrantsOf, parentsOf } from '@env-cli/environments';
import {
  type EnvironmentReader,
  type PropertySection,
  type ReadTables,
  toRevision,
  type VariableCursor,
} from '@env-cli/keyspace';
import { decodeUtf8 } from '@env-cli/support';

import { Violation } from '../checks.ts';
import { digestOf, plaintextOf } from './keys.ts';
import type { Content, Definition, Value } from './model-resolution.ts';

export const namespace = 'default';
export const allRows = { limit: Number.MAX_SAFE_INTEGER };

export function requireEqual(rule: string, subject: string, found: unknown, expected: unknown): void {
  if (found !== expected && !isDeepStrictEqual(found, expected))
    throw new Violation(rule, `${subject} has ${inspect(found)}, and not ${inspect(expected)}`);
}

export function readEnvironment(tables: ReadTables, name: string, revision?: number): EnvironmentReader | null {
  const result = getEnvironment(tables, { namespace, name, revision: revision === undefined ? null : toRevision(revision) });
  return result.kind === 'found' ? result.environment : null;
}

/** The model and the state are compared as strings, with one line for each variable or link grant. */
export function viewOfLines(lines: Iterable<string>): string {
  return [...lines].toSorted().join('\n');
}

export function lineOfCursor(environment: string, cursor: VariableCursor): string {
  const text = decodeUtf8(plaintextOf(environment, cursor.variable()));
  return lineOf(cursor.name, { text, secret: cursor.secret, origin: cursor.origin || environment });
}

export function viewOfRow(reader: EnvironmentReader): string {
  const lines: string[] = [];
  for (const cursor = reader.variables(); cursor.next();) lines.push(lineOfCursor(reader.name, cursor));
  return viewOfLines(lines);
}

export function viewOfContent(content: Content): string {
  return viewOfLines([...content].map(([name, value]) => lineOf(name, value)));
}

/** Adds what only a schema notices: a value can keep its text while it gets encrypted, or gets other parts. */
export function storedViewOfRow(reader: EnvironmentReader): string {
  const lines: string[] = [];
  for (const cursor = reader.variables(); cursor.next();)
    lines.push(`${lineOfCursor(reader.name, cursor)} ${digestOf(reader.name, cursor.variable())}`);
  return viewOfLines(lines);
}

export function storedViewOfContent(content: Content): string {
  return viewOfLines([...content].map(([name, value]) => `${lineOf(name, value)} ${value.digest}`));
}

export function viewOfLinks({ parents, grants }: Omit<Definition, 'own'>): string {
  return viewOfLines([`parents ${parents.join()}`, ...[...grants].map(([scope, only]) => `grant ${scope} ${only.join()}`)]);
}

export function viewOfProperties(properties: PropertySection): string {
  const grants = new Map(linkGrantsOf(properties).map(({ scope, variables }) => [scope, variables]));
  return viewOfLinks({ parents: parentsOf(properties), grants });
}

function lineOf(name: string, { text, secret, origin }: Pick<Value, 'text' | 'secret' | 'origin'>): string {
  return `${name}=${text} (${secret ? 'secret ' : ''}from ${origin})`;
}
