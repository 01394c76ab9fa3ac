import { linksOf, type Protection, type WriteBody } from '@env-cli/environments';
import { isHome, placedAt } from '@env-cli/regions';

import type { Applied, Cluster } from '../cluster.ts';
import { namespace } from '../commands.ts';
import { contentOf, liveIn, textsOf } from '../write-record.ts';

export interface Person {
  readonly principal: string;
  readonly groups: readonly string[];
}

/** What the checks compare of an environment. No two writes have the same text. */
export interface View {
  readonly content: string;
  readonly parents: readonly string[];
  /** The text and the expiry of each own variable. */
  readonly own: Readonly<Record<string, string>>;
  /** The inherited texts, also those in templates. */
  readonly inherited: readonly string[];
}

export interface OpenRequest {
  readonly author: Person;
  readonly write: WriteBody;
  readonly runMs: number;
  readonly expireMs: number;
  readonly nonce: string;
  /** Both describe the state at the submission. */
  readonly protections: readonly Protection[];
  readonly pinned: string;
  approvers: readonly Person[];
  hasMoved: boolean;
  /** The reasons for which it has been outdated at any time, by the code of their failure. */
  obstacles: readonly string[];
}

export interface TemporaryValue {
  readonly environment: string;
  readonly variable: string;
  /** Both as in {@link View.own}. */
  readonly definition: string;
  readonly previous: string | undefined;
  readonly endMs: number;
  /** An attempt to end it has failed. */
  isPostponed: boolean;
}

/** What one cluster must have, by the commands that it has applied. */
export interface RegionModel {
  revision: number;
  readonly views: Map<string, View | null>;
  protections: readonly Protection[];
  readonly requests: Map<number, OpenRequest>;
  readonly submissions: Set<string>;
  temporaryValues: readonly TemporaryValue[];
}

export interface Change {
  readonly name: string;
  readonly before: View | null;
  readonly after: View | null;
}

/** A command with its changes. The views of the model are still those from before it. */
export interface Observed extends Applied {
  readonly model: RegionModel;
  readonly changes: readonly Change[];
  /** The write of the command, or that of the request which it has run. */
  readonly write: WriteBody | null;
  readonly count: (situation: string) => void;
}

export function emptyModel(): RegionModel {
  return { revision: 0, views: new Map(), protections: [], requests: new Map(), submissions: new Set(), temporaryValues: [] };
}

/** Copies the parts that can change. */
export function copyOf(model: RegionModel): RegionModel {
  return {
    ...model,
    views: new Map(model.views),
    requests: new Map([...model.requests].map(([number, request]) => [number, { ...request }])),
    submissions: new Set(model.submissions),
    temporaryValues: model.temporaryValues.map((value) => ({ ...value })),
  };
}

export function viewOf(cluster: Cluster, name: string): View | null {
  const live = liveIn(cluster, name);
  if (live === null) return null;
  const own: Record<string, string> = {};
  const inherited: string[] = [];
  for (const cursor = live.variables(); cursor.next();) {
    const variable = cursor.variable();
    const texts = textsOf(cluster, name, variable);
    if ((variable.details?.origin || name) === name) own[variable.name] = `${texts[0]} until ${variable.details?.expireMs ?? 0}`;
    inherited.push(...texts.filter((text) => !text.startsWith(`${name} `)));
  }
  return { content: contentOf(cluster, live), parents: linksOf(live.properties)?.parents ?? [], own, inherited };
}

/** Also true for a name without a placement. */
export function acceptsWrites({ federation }: Pick<Cluster, 'federation'>, name: string): boolean {
  const placed = federation && placedAt(federation, namespace, name);
  return placed === null || isHome(federation!, placed);
}

/** False for the command with which a region takes the last changes of a copy and becomes the home. */
export function staysHome({ cluster, before }: Applied, name: string): boolean {
  return acceptsWrites(cluster, name) && acceptsWrites({ federation: before }, name);
}

export function covers(scope: string, name: string): boolean {
  return scope.endsWith('/') ? name.startsWith(scope) : name === scope;
}

export function protectionsOf({ protections }: RegionModel, names: readonly string[]): Protection[] {
  return protections.filter(({ scope }) => names.some((name) => covers(scope, name)));
}

/** The approvals by other people that a change of a name needs. */
export function strengthOf(model: RegionModel, name: string): number {
  return Math.max(0, ...protectionsOf(model, [name]).map((each) => (each.isSelfApproved ? 0 : each.approvals)));
}

export function namesOf({ operations }: WriteBody): string[] {
  return [...new Set(operations.map(({ environment }) => environment))];
}
