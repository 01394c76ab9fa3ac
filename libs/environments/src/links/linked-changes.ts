import {
  environmentAfter,
  type EnvironmentDraft,
  type EnvironmentReader,
  type NetChange,
  resolvedBytesMax,
  type StateTransaction,
  type VariableContent,
  type WriteStamp,
} from '@env-cli/keyspace';
import { isHome, isSharedSoon, placedAt } from '@env-cli/regions';

import { rowsOfBytes } from '../limits/work-meter.ts';
import { SchemaCheck } from '../policies/schema-check.ts';
import type { ValueCheck } from '../policies/value-check.ts';
import { sourcesOfCopy } from '../regions/copied-sources.ts';
import { excessOfChange, ownChangeOf } from '../writes/own-change.ts';
import type { WriteSettings } from '../writes/write-settings.ts';
import { type Definition, definitionOf } from './definition.ts';
import { LinkBudget } from './link-budget.ts';
import { type LinkFailureCode, type LinkRefusal, Unresolved } from './link-failure.ts';
import { type LinkEdit, LinkIndex } from './link-index.ts';
import { type Cause, hasLinkGrants, hasLinks, withCauses } from './link-properties.ts';
import { Resolution } from './resolution.ts';

export interface LinkedCommand {
  readonly transaction: StateTransaction;
  readonly namespace: string;
  readonly stamp: WriteStamp;
  readonly settings: WriteSettings;
  readonly checks: readonly ValueCheck[];
  /** The rows that the command can still use. */
  readonly rows: number;
  /** The rows that the commit of a change uses. */
  readonly rowsOf: (change: NetChange) => number;
}

/** The result of an attempt to resolve one environment. */
export interface Attempt {
  readonly change: NetChange | null;
  readonly failure: LinkRefusal | null;
  readonly edits: readonly LinkEdit[];
}

/** Resolves and checks the environments of one command. It writes nothing. */
export class LinkedChanges {
  readonly index: LinkIndex;
  readonly budget: LinkBudget;
  readonly schemas: SchemaCheck;
  readonly #command: LinkedCommand;
  /** The environments that the write names, after its operations. */
  readonly #written = new Map<string, EnvironmentReader | null>();
  readonly #definitions = new Map<string, Definition | null>();
  /** All children get the same bytes for an inherited value. */
  readonly #encoded = new Map<VariableContent, Uint8Array>();

  constructor(command: LinkedCommand, drafts: readonly EnvironmentDraft[]) {
    this.#command = command;
    this.index = new LinkIndex(command.transaction, command.namespace);
    this.budget = new LinkBudget(command.rows);
    this.schemas = new SchemaCheck(command.transaction.tables, command.settings, command.checks, this.budget);
    for (const draft of drafts) {
      const net = draft.net();
      if (net !== null) this.#written.set(draft.name, environmentAfter(net));
    }
  }

  /** Completes the draft of an environment that the write names. Without `resolves`, its variables stay as they are. */
  named(draft: EnvironmentDraft, resolves: boolean): Attempt {
    return this.#attempt(draft.name, false, (resolution) => {
      if (resolves && hasLinks(draft.properties)) this.#resolve(draft, resolution);
      if (isLinked(draft) && !isLinked(draft.row?.live)) this.#requireUnshared(draft.name);
      const hadLinks = draft.row !== null && hasLinks(draft.row.properties);
      const sources = hasLinks(draft.properties) ? resolution.sources : null;
      const edits = resolves && (hadLinks || sources !== null) ? this.index.editsOf(draft.name, sources, null) : [];
      return { change: ownChangeOf(draft), edits };
    });
  }

  dependent(name: string, causes: readonly Cause[]): Attempt {
    const { transaction, namespace, stamp, settings } = this.#command;
    return this.#attempt(name, true, (resolution) => {
      const placed = settings.federation && placedAt(settings.federation, namespace, name);
      // Only the home resolves. A copy gets the result with its feed.
      if (placed !== null && !isHome(settings.federation!, placed)) return { change: null, edits: this.#thawed(name) };
      const draft = transaction.draft(namespace, name, stamp);
      if (!hasLinks(draft.properties)) return { change: null, edits: this.index.editsOf(name, null, null) };
      // The write can have changed its link grants.
      const { properties } = this.#written.get(name) ?? draft;
      draft.properties = withCauses(properties.get('origin') === null ? properties : properties.with('origin', null), causes);
      this.#resolve(draft, resolution);
      const net = draft.net();
      const excess = net && excessOfChange(net, settings);
      if (excess !== null) throw Unresolved.above(excess.limit, settings.limits[excess.limit]);
      return { change: net?.after.variables.changeCount ? net : null, edits: this.index.editsOf(name, resolution.sources, null) };
    });
  }

  /** A former home forgets that an environment is frozen, because it does not learn of the end. */
  #thawed(name: string): LinkEdit[] {
    if (!this.index.isFrozen(name)) return [];
    const live = this.#command.transaction.environments.get(this.#command.namespace, name)?.live ?? null;
    this.budget.spendRows(rowsOfBytes(live?.lengthBytes ?? 0));
    return this.index.editsOf(name, sourcesOfCopy(live), null);
  }

  #attempt(name: string, isDependent: boolean, prepare: (resolution: Resolution) => Omit<Attempt, 'failure'>): Attempt {
    const { budget } = this;
    const { settings, rowsOf } = this.#command;
    const resolution = new Resolution(name, {
      sourceOf: (source) => this.#sourceOf(source, name),
      limits: settings.limits,
      budget,
    });
    try {
      const { change, edits } = prepare(resolution);
      budget.spendRows(edits.length);
      // A violation keeps these rows. Otherwise apply would reach more dependents than the preview, and lack their value checks.
      if (change !== null) budget.reserveRows(rowsOf(change));
      if (change !== null) this.schemas.require(change);
      return { change, failure: null, edits };
    } catch (error) {
      if (!(error instanceof Unresolved)) throw error;
      const failure: LinkRefusal = { ...error.failure, environment: name, isDependent };
      const edits = isDependent ? this.index.editsOf(name, resolution.sources, failure) : [];
      budget.spendRest(edits.length);
      return { change: null, failure, edits };
    }
  }

  #resolve(draft: EnvironmentDraft, resolution: Resolution): void {
    const definition = this.#definitionOf(draft.name)!;
    const variables = resolution.variablesOf(definition);
    let derivedCount = 0;
    for (const variable of variables.values()) {
      const { origin, template } = variable.details!;
      if (origin === draft.name && template === null) continue;
      derivedCount++;
      if (template !== null) this.budget.spendBytes(resolvedBytesMax(variable));
      const encoded = this.#encoded.get(variable);
      if (encoded === undefined) this.#encoded.set(variable, draft.setVariable(variable));
      else draft.setEncoded(variable.name, encoded);
    }
    for (const name of definition.inherited) if (!variables.has(name)) draft.removeVariable(name);
    if (derivedCount === 0 && definition.parents.length === 0) draft.properties = draft.properties.with('parents', null);
  }

  #sourceOf(source: string, dependent: string): Definition | LinkFailureCode {
    const { namespace, settings } = this.#command;
    const placementOf = (name: string): number | undefined => placedAt(settings.federation!, namespace, name)?.placement.id;
    if (settings.federation !== null && placementOf(source) !== placementOf(dependent)) return 'link-crosses-placement';
    // A missing environment looks like a missing grant, because the caller may have no right to list it.
    return this.#definitionOf(source) ?? (this.#written.has(source) ? 'source-in-use' : 'link-not-granted');
  }

  #definitionOf(name: string): Definition | null {
    const known = this.#definitions.get(name);
    if (known !== undefined) return known;
    const { transaction, namespace } = this.#command;
    const environment = this.#written.has(name) ? this.#written.get(name) : transaction.environments.get(namespace, name)?.live;
    if (!this.#written.has(name)) this.budget.spendRows(rowsOfBytes(environment?.lengthBytes ?? 0));
    this.budget.spendSteps(environment?.variableCount ?? 0);
    const definition = environment ? definitionOf(environment) : null;
    this.budget.spendSteps(definition?.partCount ?? 0);
    this.#definitions.set(name, definition);
    return definition;
  }

  /** A merge of shared environments cannot refuse anything, so it could not keep links valid. */
  #requireUnshared(name: string): void {
    const { namespace, settings } = this.#command;
    if (settings.federation !== null && isSharedSoon(settings.federation, namespace, name))
      throw new Unresolved({ code: 'link-crosses-placement', variable: '', source: '', detail: '' });
  }
}

function isLinked(environment: Pick<EnvironmentReader, 'properties'> | null | undefined): boolean {
  return environment != null && (hasLinks(environment.properties) || hasLinkGrants(environment.properties));
}
