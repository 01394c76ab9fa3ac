import { hash } from 'node:crypto';

import { findRequest, getEnvironment, linksOf } from '@env-cli/environments';
import {
  environmentKeyBytes,
  type EnvironmentReader,
  partsOf,
  readChangesAfter,
  readLive,
  toRevision,
  type VariableContent,
} from '@env-cli/keyspace';
import { type Conflict, conflictsIn, type Scope, selects } from '@env-cli/regions';
import { decodeUtf8 } from '@env-cli/support';

import { Violation } from '../checks.ts';
import type { Applied, Cluster } from './cluster.ts';
import { namespace, sharedPrefix } from './commands.ts';

/** An acknowledged state of one environment. Each write has a principal or a content of its own, so the record needs no marks. */
export interface Write {
  readonly id: number;
  readonly command: Applied['body'];
  /** For the resolution of a dependent: the write that defined it. Only a lost definition must become a conflict. */
  readonly definition: Write | null;
  readonly name: string;
  readonly principal: string;
  /** With the version and the decrypted values. */
  readonly content: string;
  readonly replaced: Write | null;
  /** The number of later writes and deletions that have replaced it at a home. */
  seenCount: number;
  /** Another write with the same result, which has replaced it in a copy. */
  equal: Write | null;
  /** `some` or `all` regions that had it lost their disks. */
  destroyed: 'none' | 'some' | 'all';
  /** A region deleted it with its copy, and relied on the home. */
  isDropped: boolean;
}

/** One change of an environment in one region. `write` is null for a deletion. */
export interface Step {
  readonly name: string;
  readonly revision: number;
  readonly write: Write | null;
  readonly before: Write | null;
  /** A client of this region made the change. */
  readonly isOwn: boolean;
  readonly wallMs: number;
}

/** All states that the environments of one cluster had. It is never compacted. */
export class ClusterHistory {
  readonly steps = new Map<string, readonly Step[]>();
  revision = 0;

  at(name: string, revision = Infinity): Write | null {
    return this.steps.get(name)?.findLast((step) => step.revision <= revision)?.write ?? null;
  }

  /** With the deleted ones. */
  names(scope: string | Scope): string[] {
    return [...this.steps.keys()].filter((name) => (typeof scope === 'string' ? name.startsWith(scope) : selects(scope, name)));
  }

  live(scope: string | Scope): Write[] {
    return this.names(scope).flatMap((name) => this.at(name) ?? []);
  }

  clone(): ClusterHistory {
    const clone = new ClusterHistory();
    for (const [name, steps] of this.steps) clone.steps.set(name, steps);
    clone.revision = this.revision;
    return clone;
  }
}

/** All writes, and where they went. It uses none of the code that copies them. */
export class WriteRecord {
  readonly writes = new Map<string, Write>();
  readonly histories = new Map<Cluster, ClusterHistory>();
  /** The clusters whose copies the run has damaged on purpose. */
  readonly damaged = new Set<Cluster>();

  of(cluster: Cluster): ClusterHistory {
    return this.histories.get(cluster)!;
  }

  /** Records and returns the changes of a command. */
  add(applied: Applied): Step[] {
    const { cluster, body } = applied;
    const history = this.of(cluster);
    const { tables } = cluster.first;
    const newest = cluster.progress.revision;
    const { changes } = readChangesAfter(tables, toRevision(history.revision), newest, { rowsMax: Infinity, bytesMax: Infinity });
    history.revision = newest;
    const named = namesWrittenBy(applied);
    const isOwn = named.length > 0 || body.kind === 'resolve';
    return changes
      .filter(({ name }) => !name.startsWith(sharedPrefix))
      .map(({ name, revision, head: { modifiedBy: principal } }) => {
        const before = history.at(name);
        const state = stateAt(cluster, name, revision);
        const isDefined = named.includes(name);
        const definition = before?.definition ?? before;
        if (isDefined && definition !== null) definition.seenCount++;
        if (isOwn && state !== null) {
          const content = contentOf(cluster, state);
          // A resolution has no principal of its own, and neither has the write of a principal that a protection lists.
          const isFirst = isDefined && (this.writes.get(`${name} ${principal}`)?.content ?? content) === content;
          const key = isFirst ? `${name} ${principal}` : `${name} ${principal} ${content}`;
          const fate = { seenCount: 0, equal: null, destroyed: 'none', isDropped: false } as const;
          const origin = { id: this.writes.size, command: body, replaced: before, definition: isDefined ? null : definition };
          if (!this.writes.has(key)) this.writes.set(key, { name, principal, content, ...origin, ...fate });
        }
        const write =
          state && (this.damaged.has(cluster) ? this.#find(state, contentOf(cluster, state)) : this.writeOf(cluster, state));
        if (!isOwn && before !== null && write !== null && write !== before && hasSameResult(before, write))
          before.equal = write.definition ?? write;
        const step = { name, revision, write, before, isOwn, wallMs: cluster.progress.peopleTimeMs };
        history.steps.set(name, [...(history.steps.get(name) ?? []), step]);
        return step;
      });
  }

  /** Throws unless a write had exactly this result. */
  writeOf(cluster: Cluster, environment: EnvironmentReader): Write {
    const content = contentOf(cluster, environment);
    const write = this.#find(environment, content);
    if (write?.content === content) return write;
    throw new Violation(
      'a copied state is the result of a write',
      `${environment.name} in ${cluster.name}: ${content}, not ${write?.content}`,
    );
  }

  /** The writes that a cluster has as values or as conflicts. */
  keptIn(cluster: Cluster): Write[] {
    const listed = conflictsOf(cluster).flatMap(({ name, environment }) =>
      environment && !name.startsWith(sharedPrefix) ? [this.writeOf(cluster, environment)] : [],
    );
    return [...this.of(cluster).live(''), ...listed].map((write) => write.definition ?? write);
  }

  #find({ name, modifiedBy }: EnvironmentReader, content: string): Write | null {
    return this.writes.get(`${name} ${modifiedBy} ${content}`) ?? this.writes.get(`${name} ${modifiedBy}`) ?? null;
  }
}

export function hasSeen(later: Write | null, earlier: Write | null): boolean {
  for (let write = later; write !== null; write = write.replaced) if (write === earlier) return true;
  return false;
}

/** Compares all but the version, which two homes count independently. It is the first part of the content. */
function hasSameResult(a: Write, b: Write): boolean {
  return a.content.slice(a.content.indexOf(',')) === b.content.slice(b.content.indexOf(','));
}

/** The environments whose definitions a command can change. */
function namesWrittenBy({ cluster, body }: Applied): string[] {
  if (body.kind === 'revert') return [body.environment];
  if (body.kind === 'run-request') return findRequest(cluster.first.tables, body.number)!.targets.map((each) => each.environment);
  return body.kind === 'write' ? body.operations.map(({ environment }) => environment) : [];
}

export function conflictsOf(cluster: Cluster, prefix = ''): Conflict[] {
  return [...conflictsIn(cluster.first.tables, { namespace, prefix })];
}

export function liveIn(cluster: Cluster, name: string): EnvironmentReader | null {
  const row = cluster.first.tables.get('environments', environmentKeyBytes(namespace, name));
  return row === undefined ? null : readLive(namespace, name, row);
}

export function stateAt({ first }: Cluster, name: string, revision: number): EnvironmentReader | null {
  const result = getEnvironment(first.tables, { namespace, name, revision: toRevision(revision) });
  return result.kind === 'found' ? result.environment : null;
}

/** The decrypted value of a variable, and those of its parts. A long one is a hash. */
export function textsOf({ keys }: Cluster, environment: string, variable: VariableContent): string[] {
  return partsOf(variable).map((part) => {
    const value = keys.open({ namespace, environment: part.details?.origin || environment, variable: part.name }, part);
    return value.length > 64 ? hash('sha1', value) : decodeUtf8(value);
  });
}

export function contentOf(cluster: Cluster, environment: EnvironmentReader): string {
  const { parents, grants } = linksOf(environment.properties) ?? {};
  const parts: unknown[] = [environment.version, environment.labels(), decodeUtf8(environment.description), parents, grants];
  for (const cursor = environment.variables(); cursor.next();) {
    const { name, secret, sealed, type, comment, details } = cursor;
    const texts = textsOf(cluster, environment.name, cursor.variable());
    parts.push([name, texts, secret, sealed, type, decodeUtf8(comment), details?.expireMs ?? 0]);
  }
  return JSON.stringify(parts);
}
