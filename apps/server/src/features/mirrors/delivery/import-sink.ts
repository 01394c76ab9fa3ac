import type { KeyObject } from 'node:crypto';

import { readMirrorOwner } from '@env-cli/access';
import { isCredential, isPublicName } from '@env-cli/editing';
import {
  getEnvironment,
  guessesLevel,
  type Limits,
  limitsOf,
  positionOf,
  type RefusalCode,
  typesOfValue,
  type VariableInput,
  type WriteBody,
} from '@env-cli/environments';
import { losesValue, placeholderOf } from '@env-cli/formats';
import { type EnvironmentReader, readProgress, type ReadTables, toRevision } from '@env-cli/keyspace';
import { type MirrorDefinition, readMirrors, selectsVariable } from '@env-cli/mirroring';
import type { ImportedVariable, ImportRequest, ImportResult, ImportSink } from '@env-cli/outbox';
import { decodeUtf8, equalBytes, isUtf8, shellWord } from '@env-cli/support';

import { Refused } from '../../../calls/errors/refusal.ts';
import { rpcStatusOf } from '../../../calls/errors/status.ts';
import { internalProposal } from '../../../calls/requests/internal-proposal.ts';
import { keyedHash } from '../../../calls/secrets/keyed-hash.ts';
import { plaintextOf, type Secrets } from '../../../calls/secrets/secrets.ts';
import { checkProposal } from '../../../calls/writes/proposal-rules.ts';
import { propose } from '../../../calls/writes/proposer.ts';
import { sealedBody } from '../../../calls/writes/write-body.ts';
import type { Member } from '../../../member/member.ts';
import { OwnerRights } from '../rights/owner-rights.ts';

/** Time limit for the proposal of an import, in milliseconds. The mirror worker repeats it. */
const importTimeoutMs = 10_000;

/** The author of imports by a mirror that belongs to the cluster. */
const workerPrincipal = 'mirror worker';

/** Proposes imports as normal writes, on condition that the environment has not changed. */
export class MemberImportSink implements ImportSink {
  readonly #member: Member;
  readonly #secrets: Secrets;
  readonly #owners = new OwnerRights();

  constructor(member: Member, secrets: Secrets) {
    this.#member = member;
    this.#secrets = secrets;
  }

  async import(request: ImportRequest): Promise<ImportResult> {
    try {
      return await this.#import(request);
    } catch (error) {
      // For example, this member has no encryption keys. An operator must fix that.
      if (error instanceof Refused) return { kind: 'refused', reason: rpcStatusOf(error.refusal).message };
      throw error;
    }
  }

  async #import(request: ImportRequest): Promise<ImportResult> {
    const deadline = performance.now() + importTimeoutMs;
    const made = await this.#member.read({ freshness: { kind: 'strong' }, appliedIndex: 0, deadline }, (tables) =>
      writeOf(tables, request, this.#secrets, this.#owners),
    );
    if (made === null) return { kind: 'conflict' };
    if (made.inputs.length === 0) return { kind: 'unchanged' };
    const { environment, modifyRevision } = request;
    if (made.unselected !== null) return { kind: 'refused', reason: unselectedReason(made, environment, made.unselected) };
    if (made.lost !== null) return { kind: 'refused', reason: lossReason(made, environment, made.lost) };
    const body: WriteBody = {
      kind: 'write',
      conditions: [{ kind: 'environment-at-revision', environment, revision: toRevision(modifyRevision) }],
      operations: [{ kind: 'set', environment, createIfAbsent: false, variables: made.inputs }],
      options: { isAtomic: false, freezes: false, checks: [], cause: 'import' },
    };
    const reason = `imported from the target of mirror ${made.mirror}`;
    const proposal = {
      ...internalProposal(body, { principal: made.owner ?? workerPrincipal, namespace: made.namespace, reason }),
      authorisationRevision: made.accessVersion,
    };
    // Values can only be checked before they are encrypted.
    checkProposal(proposal, made.limits);
    await this.#secrets.ensureSeals(made.inputs.filter(({ hash }) => hash !== null).length);
    const sealed = sealedBody(body, made.namespace, this.#secrets, made.hashKey);
    const result = await propose(
      { member: this.#member, secrets: this.#secrets },
      { ...proposal, body: sealed },
      { deadline, resultOf: (applied) => applied.result },
    );
    if (result.kind !== 'refused') return { kind: 'written' };
    if (conflicts.has(result.refusal.code)) return { kind: 'conflict' };
    return { kind: 'refused', reason: rpcStatusOf(result.refusal).message };
  }
}

/** After these refusals, the delivery compares again. */
const conflicts: ReadonlySet<RefusalCode> = new Set(['condition-failed', 'entry-full', 'rights-changed']);

interface NamedMirror {
  readonly namespace: string;
  readonly mirror: string;
}

function lossReason(named: NamedMirror, environment: string, variable: string): string {
  return (
    `an empty value or a placeholder would replace ${variable}. ${restoreHint(named, environment)}. ` +
    `To accept the value, write it with 'env-cli set ${placeOf(named, environment)} ${shellWord(`${variable}=-`)} --allow-empty'`
  );
}

function unselectedReason(named: NamedMirror, environment: string, variable: string): string {
  return `the target has ${variable}, which is not among the variables that the mirror delivers. ${restoreHint(named, environment)}`;
}

function restoreHint(named: NamedMirror, environment: string): string {
  return `To restore the target, run 'env-cli cloud sync push ${placeOf(named, environment)} --mirrors ${shellWord(named.mirror)} --overwrite'`;
}

function placeOf({ namespace }: NamedMirror, environment: string): string {
  return `${shellWord(environment)}${namespace === 'default' ? '' : ` -n ${shellWord(namespace)}`}`;
}

/** A target must not change variables that its mirror does not deliver. A new variable would be a secret. */
function isUnselected(definition: MirrorDefinition, environment: EnvironmentReader, { name }: VariableInput): boolean {
  return !selectsVariable(definition, environment.cursorAt(name) ?? { secret: true });
}

/** A failed program leaves such values at a target, and the import would deliver them to all other targets. */
function isLost(environment: EnvironmentReader, { name, value: bytes }: ImportedVariable, secrets: Secrets): boolean {
  const value = isUtf8(bytes) ? decodeUtf8(bytes) : null;
  const stored = value === null || placeholderOf(value) === null ? null : environment.cursorAt(name);
  if (value === null || stored === null) return false;
  const present = plaintextOf(secrets, { namespace: environment.namespace, environment: environment.name }, stored);
  return losesValue(value, { secret: stored.secret, value: decodeUtf8(present) });
}

/** The variables that must be written. Null if the environment has changed since the comparison, or if the owner lacks a right. */
function writeOf(
  tables: ReadTables,
  { mirror, environment, modifyRevision, variables }: ImportRequest,
  secrets: Secrets,
  owners: OwnerRights,
): {
  /** Null if the mirror belongs to the cluster. */
  readonly owner: string | null;
  /** The version of the rules that give the owner its rights. */
  readonly accessVersion: number;
  readonly namespace: string;
  readonly mirror: string;
  readonly limits: Limits;
  readonly hashKey: KeyObject;
  readonly inputs: readonly VariableInput[];
  /** The first variable whose value an empty one or a placeholder would replace. */
  readonly lost: string | null;
  /** The first input that the mirror does not deliver. */
  readonly unselected: string | null;
} | null {
  const row = readMirrors(tables, null).find(({ id }) => id === mirror);
  const { accessVersion } = readProgress(tables);
  if (row === undefined || owners.missingRight(tables, accessVersion, row) !== '') return null;
  const found = getEnvironment(tables, { namespace: row.namespace, name: environment, revision: null });
  if (found.kind !== 'found' || found.environment.modifyRevision !== modifyRevision) return null;
  const { featureLevel } = positionOf(tables);
  const rules = {
    hashKey: secrets.hashKeyIn(tables),
    secrets,
    guesses: featureLevel >= guessesLevel && row.definition.adoption === undefined && row.definition.variables !== 'plain',
  };
  const inputs = variables.flatMap((variable) => inputOf(found.environment, variable, rules) ?? []);
  const { namespace, definition } = row;
  const owner = readMirrorOwner(tables, { namespace, mirror: definition.name });
  return {
    owner,
    accessVersion,
    namespace,
    mirror: definition.name,
    limits: limitsOf(tables),
    hashKey: rules.hashKey,
    inputs,
    unselected: inputs.find((input) => isUnselected(definition, found.environment, input))?.name ?? null,
    lost: variables.find((variable) => isLost(found.environment, variable, secrets))?.name ?? null,
  };
}

/** The rules for encrypting a value. */
interface InputRules {
  readonly hashKey: KeyObject;
  /** Whether a credential makes a plain variable a secret. An adopted store has its own marks, and a mirror of plain variables would delete the object. */
  readonly guesses: boolean;
  readonly secrets: Secrets;
}

/** Null if the cluster already has the value. New variables become secrets, because no client declared them as not secret. */
function inputOf(
  environment: EnvironmentReader,
  { name, value }: ImportedVariable,
  { hashKey, guesses, secrets }: InputRules,
): VariableInput | null {
  const stored = environment.cursorAt(name);
  const hash = keyedHash(hashKey, value);
  const common = { name, value: { kind: 'plain', bytes: value }, type: null, comment: null } as const;
  if (stored === null) return { ...common, secret: true, hash, facts: null };
  if (stored.origin !== '') {
    const place = { namespace: environment.namespace, environment: environment.name };
    if (equalBytes(plaintextOf(secrets, place, stored), value)) return null;
    // The other variables are not imported either. The target keeps its content, so each later import would undo their next changes.
    throw new Refused({ code: 'import-derived', environment: environment.name, variable: name });
  }
  const isSame = stored.hash === null ? equalBytes(stored.valueBytes, value) : equalBytes(stored.hash, hash);
  if (isSame) return null;
  const secret = guesses && !isPublicName(name) && isUtf8(value) && isCredential(name, decodeUtf8(value)) ? true : null;
  // Apply decides whether the variable is secret, so each value is encrypted here.
  if (secrets.isOpen) return { ...common, secret, hash, facts: { types: typesOfValue(value), unchangedSince: toRevision(0) } };
  return { ...common, secret: null, hash: stored.secret ? hash : null, facts: null };
}
