import { MirrorOwners } from '@env-cli/access';
import { mirrorOwnerLevel, protectedMirrorLevel, type StateTransaction } from '@env-cli/keyspace';
import { type MirrorChange, type MirrorChangeResult, type MirrorState, protectedAffectedBy } from '@env-cli/mirroring';
import { unreachable } from '@env-cli/support';

import type { Command, CommandBody } from '../commands/command.ts';
import { raiseAlarm } from '../integrity/integrity.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import { isSchemaHead, PolicySet } from '../policies/policy-set.ts';
import type { CommandResult } from '../results/command-result.ts';
import { isIdentified } from '../sessions/session-commands.ts';

type DefinitionBody = Extract<
  CommandBody,
  { readonly kind: 'create-mirror' | 'update-mirror' | 'pause-mirror' | 'delete-mirror' | 'retry-mirror' | 'change-custody' }
>;
type ReportBody = Extract<CommandBody, { readonly kind: 'delivered' | 'withdrawn' | 'delivery-failed' }>;

/** Applies changes of mirrors and reports of their workers. */
export class MirrorCommands {
  readonly #transaction: StateTransaction;
  readonly #mirrors: MirrorState;
  readonly #owners: MirrorOwners;

  constructor(transaction: StateTransaction, mirrors: MirrorState) {
    this.#transaction = transaction;
    this.#mirrors = mirrors;
    this.#owners = new MirrorOwners(transaction);
  }

  define(
    { namespace, principal }: Pick<Command, 'namespace' | 'principal'>,
    body: DefinitionBody,
    { limits, featureLevel }: { readonly limits: Limits; readonly featureLevel: number },
  ): CommandResult {
    const affectsProtected = featureLevel >= protectedMirrorLevel && this.#affectsProtected(namespace, body);
    const result = this.#define(namespace, body, limits);
    if (affectsProtected && result.kind === 'applied') raiseAlarm(this.#transaction, 'protected-mirror-changed');
    if (result.kind === 'refused' || featureLevel < mirrorOwnerLevel) return result;
    switch (body.kind) {
      case 'create-mirror':
      case 'update-mirror': {
        const owner = isIdentified(principal) ? principal : null;
        const isNewOwner = this.#owners.set({ namespace, mirror: body.definition.name }, owner);
        if (result.kind === 'unchanged' && !isNewOwner) return result;
        this.#owners.mirrorsChanged('defined');
        return { kind: 'applied', revision: this.#transaction.progress.revision };
      }
      case 'delete-mirror':
        // The mirror still withdraws its environments, whatever the rights of its former owner are.
        this.#owners.set({ namespace, mirror: body.mirror }, null);
        this.#owners.mirrorsChanged('deleted');
        return result;
      case 'pause-mirror':
      case 'change-custody':
      case 'retry-mirror':
        return result;
      default:
        return unreachable(body);
    }
  }

  /** The API has demanded `administer` by the same rule. */
  #affectsProtected(namespace: string, body: DefinitionBody): boolean {
    const change = changeOf(body);
    const mirror = change && this.#mirrors.get(namespace, 'definition' in body ? body.definition.name : body.mirror);
    if (!change || !mirror) return false;
    const { tables, environments, outbox, deliveries } = this.#transaction;
    const scopes = new PolicySet(tables).heads.flatMap((head) =>
      head.namespace === namespace && !isSchemaHead(head) ? head.scope : [],
    );
    if (scopes.length === 0) return false;
    // Members divide the log into different transactions, so the result must not depend on cached rows.
    for (const table of [environments, outbox, deliveries]) table.flush();
    return protectedAffectedBy(tables, mirror, scopes, change) !== null;
  }

  #define(namespace: string, body: DefinitionBody, limits: Limits): CommandResult {
    switch (body.kind) {
      case 'create-mirror':
        return this.#resultOf(body.definition.name, this.#mirrors.create(namespace, body.definition, limits.mirrorsMax));
      case 'update-mirror':
        return this.#resultOf(body.definition.name, this.#mirrors.update(namespace, body.definition));
      case 'pause-mirror':
        return this.#resultOf(body.mirror, this.#mirrors.setPaused(namespace, body.mirror, body.paused));
      case 'delete-mirror':
        if (body.release) return this.#resultOf(body.mirror, this.#mirrors.release(namespace, body.mirror));
        return this.#resultOf(body.mirror, this.#mirrors.delete(namespace, body.mirror, body.abandon));
      case 'change-custody':
        return this.#resultOf(body.mirror, this.#mirrors.changeCustody(namespace, body.mirror, body.change));
      case 'retry-mirror':
        return this.#resultOf(body.mirror, this.#mirrors.retry(namespace, body.mirror, body.environment));
      default:
        return unreachable(body);
    }
  }

  /**
   * A report is valid only in the term in which its worker made it. Deliveries of an earlier leader can still reach the target
   * later.
   */
  report(body: ReportBody, term: number): CommandResult {
    if (body.term !== term) return { kind: 'refused', refusal: { code: 'stale-term', term: body.term, current: term } };
    return this.#applyReport(body)
      ? { kind: 'applied', revision: this.#transaction.progress.revision }
      : { kind: 'refused', refusal: { code: 'mirror-not-found', mirror: `#${body.mirror}` } };
  }

  #applyReport(body: ReportBody): boolean {
    switch (body.kind) {
      case 'delivered': {
        const { contentHash, remoteVersion, detail } = body;
        return this.#mirrors.delivered(body, { contentHash, remoteVersion, detail });
      }
      case 'withdrawn':
        return this.#mirrors.withdrawn(body);
      case 'delivery-failed':
        return this.#mirrors.failed(body, { status: body.status, detail: body.detail });
      default:
        return unreachable(body);
    }
  }

  #resultOf(mirror: string, verdict: MirrorChangeResult): CommandResult {
    const { revision } = this.#transaction.progress;
    switch (verdict.kind) {
      case 'done':
        return { kind: 'applied', revision };
      case 'unchanged':
        return { kind: 'unchanged', revision };
      case 'not-found':
        return { kind: 'refused', refusal: { code: 'mirror-not-found', mirror } };
      case 'exists':
        return { kind: 'refused', refusal: { code: 'mirror-exists', mirror, deleting: verdict.deleting } };
      case 'overlap': {
        const { namespace, definition } = verdict.other;
        const { name, targetKey } = definition;
        return { kind: 'refused', refusal: { code: 'target-overlap', mirror: name, namespace, targetKey } };
      }
      case 'too-many':
        return { kind: 'refused', refusal: { code: 'too-many-mirrors', max: verdict.max } };
      case 'target-fixed':
        return { kind: 'refused', refusal: { code: 'target-key-fixed', mirror, targetKey: verdict.targetKey } };
      default:
        return unreachable(verdict);
    }
  }
}

function changeOf(body: DefinitionBody): MirrorChange | null {
  switch (body.kind) {
    case 'update-mirror':
      return { kind: 'update', definition: body.definition };
    case 'delete-mirror':
      return { kind: 'delete' };
    case 'pause-mirror':
      return body.paused ? { kind: 'pause' } : null;
    case 'change-custody':
      if (body.change.kind === 'bind') return body.change.isChosen ? { kind: 'bind' } : null;
      return body.change.kind === 'take-back' || body.change.kind === 'forget' ? { kind: body.change.kind } : null;
    case 'create-mirror':
    case 'retry-mirror':
      return null;
    default:
      return unreachable(body);
  }
}
