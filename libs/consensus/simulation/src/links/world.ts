import { inspect } from 'node:util';

import {
  type CommandBody,
  type CommandResult,
  keyCheckBytes,
  masterKeyNameBytes,
  nextDue,
  readDue,
  type RefusalCode,
} from '@env-cli/environments';
import { type ReadTables, readProgress } from '@env-cli/keyspace';

import { Violation } from '../checks.ts';
import { HistoryChecks } from './history-checks.ts';
import { Sealer } from './keys.ts';
import { ballastBytes, Members } from './members.ts';
import type { Write } from './model-draft.ts';
import { Model, type Verdict } from './model.ts';
import { bodyOfWrite, encodeProposal, fillerOf, previewed, type Proposal, session } from './proposals.ts';
import { StateChecks } from './state-checks.ts';
import { allRows, readEnvironment, requireEqual } from './views.ts';

const refusalRule = 'a command is refused exactly if the model refuses it';
const settleCommandsMax = 200;

/** A cluster and its model. It checks all rules after each entry. */
export class LinkWorld {
  readonly members = new Members();
  readonly model = new Model();
  readonly sealer = new Sealer();
  readonly history = new HistoryChecks(this.model);
  /** Proposals that were prepared, and are not in the log yet. */
  readonly delayed: Proposal[] = [];
  entries = 0;
  readonly #state = new StateChecks(this.model, (situation) => this.count(situation));
  readonly #counts: Record<string, number>;
  readonly #trace: ((line: string) => void) | undefined;
  #sequence = 0;
  #list = '';

  constructor(counts: Record<string, number>, trace?: (line: string) => void) {
    this.#counts = counts;
    this.#trace = trace;
    const masterKey = new Uint8Array(masterKeyNameBytes);
    const key = { wrapped: masterKey, check: new Uint8Array(keyCheckBytes) };
    this.submit({ body: { kind: 'found-keyring', masterKey, hashKey: key, dataKey: key } });
    this.submit({ body: { kind: 'open-session', session } });
  }

  get tables(): ReadTables {
    return this.members.leader.tables;
  }

  count(situation: string): void {
    this.#counts[situation] = (this.#counts[situation] ?? 0) + 1;
    this.#trace?.(`  ${situation}`);
  }

  proposalOf(write: Write): Proposal {
    return { write, body: bodyOfWrite(write, this.sealer), sequence: ++this.#sequence };
  }

  /** The next command of a due worker that reads this state. */
  dueIn(tables: ReadTables): Proposal | null {
    const due = nextDue(tables, this.#list);
    this.#list = due?.list ?? '';
    return due && { body: { kind: 'resolve', list: due.list, after: due.after, checks: [] } };
  }

  /** Proposes a command until it has a result, as a member does. Its first entry can begin with a filler of the size `crowd`. */
  submit(proposal: Proposal, crowd = 0): RefusalCode | null {
    const first = this.#commit(proposal, crowd);
    if (first !== 'check-missing' && first !== 'entry-full') return first;
    const second = this.#commit(previewed(proposal, this.tables), 0);
    if (second === 'check-missing') throw new Violation('the second proposal has all value checks', proposal.body.kind);
    return second;
  }

  /** Ends all propagations, and compares the members. */
  settle(): void {
    this.submit({ body: { kind: 'set-quota', quotaBytes: 2 * ballastBytes } });
    for (let left = settleCommandsMax; nextDue(this.tables) !== null; left--) {
      if (left === 0) throw new Violation('each propagation ends', this.#list);
      this.submit(this.dueIn(this.tables)!);
    }
    this.members.compareAllRows();
  }

  #commit(proposal: Proposal, crowd: number): RefusalCode | null {
    const { body, write } = proposal;
    const verdict = write ? this.model.judge(write) : null;
    const isStale = body.kind === 'resolve' && readDue(this.tables, body.list)?.after !== body.after;
    const before = this.#fingerprint();
    const result = this.members.commit([...(crowd > 0 ? [fillerOf(crowd)] : []), encodeProposal(proposal)]);
    this.entries++;
    this.#trace?.(inspect([write ?? body, result], { depth: 5, breakLength: Infinity, compact: true, maxArrayLength: 8 }));
    const code = result.kind === 'refused' ? result.refusal.code : null;
    this.count(`${isStale ? 'stale ' : ''}${body.kind}: ${code ?? result.kind}`);
    if (code !== 'check-missing' && (code !== 'entry-full' || crowd === 0)) this.#checkResult(body, verdict, result);
    if (code !== null || isStale) {
      requireEqual('a refused or outdated command changes nothing', body.kind, this.#fingerprint().equals(before), true);
      return code;
    }
    this.#applyToModel(body);
    this.#state.check(this.tables, verdict, body.kind === 'resolve' ? body.list : null);
    this.history.follow(this.tables, write?.edits.map(({ environment }) => environment) ?? null);
    if (result.kind === 'applied' && result.dependents)
      for (const { kind } of write?.edits ?? []) this.count(`${kind} with dependents`);
    return null;
  }

  #checkResult(body: CommandBody, verdict: Verdict | null, result: CommandResult): void {
    const lacksSpace = this.model.isFull && (body.kind === 'resolve' || (body.kind === 'set-policy' && body.policy !== null));
    const { mustRefuse, refusals } = verdict ?? { mustRefuse: lacksSpace, refusals: lacksSpace ? ['no-space'] : [] };
    // For the model, a deleted source is one without link grants.
    const isExpected =
      result.kind === 'refused'
        ? refusals.includes(result.refusal.code === 'source-in-use' ? 'link-not-granted' : result.refusal.code)
        : !mustRefuse && result.kind !== 'replayed';
    if (!isExpected) throw new Violation(refusalRule, `${inspect(result)}, and the model has [${[...new Set(refusals)].join()}]`);
  }

  #applyToModel(body: CommandBody): void {
    const { model } = this;
    if (body.kind === 'set-quota') model.isFull = body.quotaBytes <= ballastBytes;
    if (body.kind === 'compact')
      for (const revision of model.past.keys()) if (revision < body.revision) model.past.delete(revision);
    if (body.kind !== 'set-policy') return;
    if (body.policy === null) model.policies.delete(body.name);
    else model.policies.set(body.name, body.policy);
  }

  /** The revision and the rows of links, policies and existing environments. A compaction removes other rows in any entry. */
  #fingerprint(): Buffer {
    const { tables } = this;
    const rows = [...tables.range('links', allRows), ...tables.range('policies', allRows)].flatMap(({ key, value }) => [
      key,
      value,
    ]);
    const contents = [...this.model.environments.keys()].map((name) => readEnvironment(tables, name)!.content);
    return Buffer.concat([Buffer.from(`${readProgress(tables).revision}`), ...rows, ...contents]);
  }
}
