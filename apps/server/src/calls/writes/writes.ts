import type { KeyObject } from 'node:crypto';

import {
  type CommandBody,
  commandLevel,
  guessesLevel,
  type Limits,
  limitsOf,
  positionOf,
  type Preview,
  SecretHistory,
  type SessionUse,
  undeclaredLevel,
  type ValueCheck,
  type WriteBody,
} from '@env-cli/environments';
import { readProgress, type ReadTables } from '@env-cli/keyspace';
import { assert, encodeUtf8 } from '@env-cli/support';
import type { WriteRequest } from '@env-cli/wire';

import type { Member, Proposal, ReadNeed } from '../../member/member.ts';
import { type CallContext, requireProof } from '../admission/call-context.ts';
import { onlyGroup } from '../cursors/read-token.ts';
import { invalid, Refused } from '../errors/refusal.ts';
import { namespaceOf } from '../requests/requested-names.ts';
import { homeWithoutPlacement } from '../requests/selection.ts';
import type { VariableInputs } from '../requests/variable-inputs.ts';
import type { AccessControl } from '../rights/access-control.ts';
import type { CallerRights } from '../rights/caller-rights.ts';
import type { Demands } from '../rights/demand.ts';
import { requireEmergency } from '../rights/emergency-demands.ts';
import { demandsOfWrite } from '../rights/environment-demands.ts';
import { shownRefusal } from '../rights/shown-refusal.ts';
import type { Secrets } from '../secrets/secrets.ts';
import { withBlindInputs } from './blind-inputs.ts';
import { type CheckServices, previewOf, withChecks } from './checked-proposals.ts';
import { CurrentVariables } from './current-variables.ts';
import { keepsValues, KeptInputs } from './kept-inputs.ts';
import { MarkedInputs } from './marked-inputs.ts';
import { type ProposalResult, proposalResultOf } from './proposal-result.ts';
import { checkProposal } from './proposal-rules.ts';
import { propose } from './proposer.ts';
import { demandsOfRestores, requireKeptMarks, restores } from './restored-secrets.ts';
import { type GuessSource, withGuesses } from './secret-guesses.ts';
import { skippedChecksOf } from './skipped-checks.ts';
import type { SpaceReserve } from './space-reserve.ts';
import { type KnownVariables, UndeclaredInputs } from './undeclared-inputs.ts';
import {
  affectsLaterInputs,
  comparesValue,
  needsState,
  reasonOfWrite,
  sealedBody,
  sealedValuesMax,
  sessionUseOf,
  writeBodyOf,
} from './write-body.ts';

/** The properties of a command outside of its body. */
export interface CommandMetadata {
  readonly namespace: string;
  readonly session: SessionUse | null;
  readonly reason: string;
}

/** Callbacks for the result of each write, by its index in the request. */
export interface WriteCallbacks {
  readonly done: (at: number, done: ProposalResult) => void;
  readonly failed: (at: number, error: unknown) => void;
  /** Called once, when each write has started or failed. `failure` is set if the state or the keys that they share were not available. */
  readonly started?: ((failure?: { readonly error: unknown }) => void) | undefined;
}

/** Proposes commands and returns their results. */
export class Writes {
  readonly #member: Member;
  readonly #secrets: Secrets;
  readonly #access: AccessControl;
  readonly #reserve: SpaceReserve | null;
  readonly #services: CheckServices;
  readonly #secretHistory = new SecretHistory();
  #settings: ClusterSettings | undefined;
  /** The entry of the last command of this object for which {@link affectsLaterInputs} holds. */
  #neededIndex = 0;

  constructor(member: Member, secrets: Secrets, access: AccessControl, reserve: SpaceReserve | null = null) {
    this.#reserve = reserve;
    this.#access = access;
    this.#member = member;
    this.#secrets = secrets;
    this.#services = { member, secrets };
  }

  write(context: CallContext, request: WriteRequest): Promise<ProposalResult> {
    return writeOne(this, context, request);
  }

  /**
   * Starts several writes in their order and reports the result of each one. The writes share log entries where possible, and a
   * refused write does not delay the others.
   *
   * This method uses callbacks, because a promise for each write would be a large part of its cost on this thread.
   */
  writeAll(context: CallContext, requests: readonly WriteRequest[], callbacks: WriteCallbacks): void {
    const sealsReady = this.#secrets.seals ? this.#secrets.ensureSeals(sealedValuesMax(requests)) : null;
    if (sealsReady === null) {
      this.#startAll(context, requests, callbacks);
      return;
    }
    sealsReady.then(
      () => this.#startAll(context, requests, callbacks),
      (error: unknown) => {
        for (let at = 0; at < requests.length; at++) callbacks.failed(at, error);
        callbacks.started?.({ error });
      },
    );
  }

  #startAll(context: CallContext, requests: readonly WriteRequest[], callbacks: WriteCallbacks): void {
    const knownSettings = this.#settings;
    const applyDecides = this.#secrets.seals && this.#member.view().featureLevel >= undeclaredLevel;
    if (
      knownSettings !== undefined &&
      !requests.some((request) => request.emergency === true || needsState(request, applyDecides))
    ) {
      const sources = { inputs: new UndeclaredInputs(noVariables, knownSettings.hashKey), guesses: null };
      for (let at = 0; at < requests.length; at++) this.#start(context, requests[at]!, sources, knownSettings, callbacks, at);
      callbacks.started?.();
      return;
    }
    let started = 0;
    const need = { freshness: this.#freshnessFor(requests), appliedIndex: this.#neededIndex, deadline: context.deadline };
    // Apply compares values that have a hash, so only plain values and removed marks must be in the state of this read.
    this.#member
      .read({ ...need, skipsStaged: applyDecides && need.freshness.kind === 'any', turns: context.turns }, (tables) => {
        const settings = this.#settingsOf(tables);
        const { featureLevel } = positionOf(tables);
        for (; started < requests.length; started++) {
          const request = requests[started]!;
          const sources = this.#sourcesOf(request, tables, featureLevel, settings);
          if (dependsOnState(request)) this.#startOnState(context, request, sources, settings, callbacks, started, tables);
          else this.#start(context, request, sources, settings, callbacks, started);
        }
        callbacks.started?.();
      })
      .catch((error: unknown) => {
        for (let at = started; at < requests.length; at++) callbacks.failed(at, error);
        callbacks.started?.({ error });
      });
  }

  /**
   * How recent the state must be to prepare writes. Apply decides whether undeclared variables are secret, so an older state is
   * sufficient. Below feature level 3, only the newest state shows which variables are secret.
   */
  #freshnessFor(requests: readonly WriteRequest[]): ReadNeed['freshness'] {
    const isDecidedHere = this.#secrets.seals && this.#member.view().featureLevel < undeclaredLevel;
    return { kind: isDecidedHere || requests.some(needsNewestState) ? 'strong' : 'any' };
  }

  #sourcesOf(request: WriteRequest, tables: ReadTables, featureLevel: number, { hashKey }: ClusterSettings): WriteSources {
    const present = new CurrentVariables(tables, request);
    const secrets = this.#secrets;
    const inputs =
      secrets.isOpen && featureLevel >= undeclaredLevel
        ? new UndeclaredInputs(present, hashKey)
        : new MarkedInputs(present, hashKey, request.operations.length);
    return {
      inputs:
        keepsValues(request) || comparesValue(request)
          ? new KeptInputs(inputs, request, { variables: present, featureLevel, secrets, hashKey })
          : inputs,
      guesses:
        featureLevel < guessesLevel
          ? null
          : { namespace: namespaceOf(request), variables: present, history: this.#secretHistory.in(tables), secrets },
    };
  }

  /**
   * Proposes any other command. `require` throws if the caller lacks a right that the access rule of the method does not name. It
   * runs again if rights change before the command is applied.
   */
  async propose(
    context: CallContext,
    body: CommandBody,
    metadata: CommandMetadata,
    require: () => void = () => undefined,
  ): Promise<ProposalResult> {
    const settings = this.#settings ?? (await this.#settingsFor(context));
    const { demands: ofMethod } = context;
    assert(ofMethod !== null, 'only unary calls propose commands other than writes');
    const demands: Demands = (mirrors) => {
      require();
      return ofMethod(mirrors);
    };
    requireProof(context, this.#access.rules.version);
    const proposal = proposalOf(context, body, metadata, this.#checkedVersion(context, demands));
    checkProposal(proposal, settings.limits);
    if (this.#reserve === null || body.kind === 'write') return this.#propose(context, proposal, demands);
    return this.#reserve.admit(context, proposal, () => this.#proposeNow(context, proposal, demands));
  }

  /** Rejects if apply would refuse a command in any state. */
  async check(context: CallContext, body: CommandBody, metadata: CommandMetadata): Promise<void> {
    checkProposal(proposalOf(context, body, metadata, 0), (await this.#settingsFor(context)).limits);
  }

  /**
   * Tries a write on a state, and returns it with its sealed body. Throws its refusal, unless value checks are missing. The caller must
   * have reserved the encryptions.
   */
  preview(
    context: CallContext,
    request: WriteRequest,
    { tables, rights }: { readonly tables: ReadTables; readonly rights: CallerRights },
    { isAtCopy, checks }: { readonly isAtCopy: boolean; readonly checks: readonly ValueCheck[] },
  ): Preview & { readonly body: WriteBody } {
    const [settings, namespace] = [this.#settingsOf(tables), namespaceOf(request)];
    requireEmergency(tables, rights, request);
    requireKeptMarks(request, tables, this.#secretHistory.in(tables));
    const present = new CurrentVariables(tables, request);
    const { inputs, guesses } = this.#sourcesOf(request, tables, positionOf(tables).featureLevel, settings);
    const body = writeBodyOf(request, inputs);
    const proposal = proposalOf(context, body, { namespace, session: null, reason: reasonOfWrite(request) }, rights.version);
    checkProposal(proposal, settings.limits);
    const sealed = sealedBody(guesses ? withGuesses(body, request, guesses) : body, namespace, this.#secrets, settings.hashKey);
    const blind = withBlindInputs(
      sealed,
      (name, variable) => present.of(name, variable)?.secret !== false && !rights.allows('reveal', { namespace, name }),
    );
    const preview = previewOf(tables, withChecks(withBody(proposal, blind), checks), {
      isAtCopy,
      skipsCheck: skippedChecksOf(request, rights),
    });
    const { result, missingChecks } = preview;
    if (result.kind === 'refused' && missingChecks.length === 0)
      throw new Refused(shownRefusal(result.refusal, proposal, rights, this.#access.mirrors));
    return { ...preview, body: sealed };
  }

  /** Starts a write whose rights also depend on the restored states, or on protections. Never throws. */
  #startOnState(
    context: CallContext,
    request: WriteRequest,
    sources: WriteSources,
    settings: ClusterSettings,
    callbacks: WriteCallbacks,
    at: number,
    tables: ReadTables,
  ): void {
    const { accessVersion } = readProgress(tables);
    try {
      const rights = this.#access.rightsIn(tables, accessVersion, context.identity);
      // A caller without rights must learn nothing about the restored states.
      if (rights.isLimited) rights.require((mirrors) => demandsOfWrite(request, mirrors));
      if (restores(request))
        rights.require(() => demandsOfRestores(request, tables, this.#secretHistory.in(tables), this.#secrets));
      requireEmergency(tables, rights, request);
      requireKeptMarks(request, tables, this.#secretHistory.in(tables));
    } catch (error) {
      callbacks.failed(at, error);
      return;
    }
    this.#start(context, request, sources, settings, callbacks, at, request.emergency === true ? accessVersion : undefined);
  }

  /** Starts one write. Never throws, and reports errors through `callbacks`. An emergency was checked on a state with `emergencyVersion`. */
  #start(
    context: CallContext,
    request: WriteRequest,
    sources: WriteSources,
    settings: ClusterSettings,
    callbacks: WriteCallbacks,
    at: number,
    emergencyVersion?: number,
  ): void {
    try {
      if (request.home !== undefined) throw homeWithoutPlacement();
      if (request.emergency === true && context.viaRegion !== null)
        throw invalid('emergency', 'cannot come from another region. Call the home');
      const body = writeBodyOf(request, sources.inputs);
      const namespace = namespaceOf(request);
      const demands: Demands = (mirrors) => demandsOfWrite(request, mirrors);
      // The gate has checked a unary call. A call in a stream can use a grant that this member does not know yet.
      const isPipelined = context.demands === null;
      const rights = this.#access.rightsOf(context.identity);
      if (isPipelined && !rights.accepts(demands)) {
        this.#access.require(context.identity, demands).then(
          () => this.#start(context, request, sources, settings, callbacks, at, emergencyVersion),
          (denial: unknown) => callbacks.failed(at, denial),
        );
        return;
      }
      const metadata = { namespace, session: sessionUseOf(request.session), reason: reasonOfWrite(request) };
      requireProof(context, rights.version);
      const version = isPipelined ? rights.version : this.#checkedVersion(context, demands);
      const proposal = proposalOf(context, body, metadata, emergencyVersion ?? version);
      // Check the values before they are hashed and encrypted.
      checkProposal(proposal, settings.limits);
      const guessed = sources.guesses ? withGuesses(body, request, sources.guesses) : body;
      const sealed = sealedBody(guessed, namespace, this.#secrets, settings.hashKey);
      this.#propose(context, sealed === body ? proposal : withBody(proposal, sealed), demands, request).then(
        (done) => callbacks.done(at, done),
        (error: unknown) => callbacks.failed(at, error),
      );
    } catch (error) {
      callbacks.failed(at, error);
    }
  }

  /**
   * Returns the version of the newest rules. If the gate used others, checks the demands again. Throws `Refused` if the caller lacks a
   * right.
   */
  #checkedVersion({ identity, checkedVersion }: CallContext, demands: Demands): number {
    const rights = this.#access.rightsOf(identity);
    if (rights.version !== checkedVersion) rights.require(demands);
    return rights.version;
  }

  #propose(context: CallContext, proposal: Proposal, demands: Demands, write?: WriteRequest): Promise<ProposalResult> {
    const checking = this.#reserve?.check(context, proposal) ?? null;
    if (checking === null) return this.#proposeNow(context, proposal, demands, write);
    return checking.then(() => this.#proposeNow(context, proposal, demands, write));
  }

  #proposeNow(context: CallContext, proposal: Proposal, demands: Demands, write?: WriteRequest): Promise<ProposalResult> {
    return propose(this.#services, proposal, {
      deadline: context.deadline,
      checkAgain: (appliedIndex) => this.#checkAgain(context, demands, appliedIndex, write),
      resultOf: (applied) => {
        context.applied = applied;
        if (affectsLaterInputs(proposal.body)) this.#neededIndex = Math.max(this.#neededIndex, applied.appliedIndex);
        return proposalResultOf(applied, proposal.session?.sequence ?? 0, (refusal) =>
          shownRefusal(refusal, proposal, this.#access.rightsOf(context.identity), this.#access.mirrors),
        );
      },
    });
  }

  async #checkAgain(context: CallContext, demands: Demands, appliedIndex: number, write?: WriteRequest): Promise<number> {
    await this.#access.refresh('any', appliedIndex);
    // The change can also have blocked the caller.
    const refused = context.refusalOfProof();
    if (refused !== null) throw refused;
    const rights = this.#access.rightsOf(context.identity);
    rights.require(demands);
    if (write?.emergency !== true) return rights.version;
    return await this.#member.read({ freshness: { kind: 'any' }, appliedIndex, deadline: context.deadline }, (tables) => {
      const { accessVersion } = readProgress(tables);
      requireEmergency(tables, this.#access.rightsIn(tables, accessVersion, context.identity), write);
      return Math.min(accessVersion, rights.version);
    });
  }

  #settingsFor({ deadline }: CallContext): Promise<ClusterSettings> {
    return this.#member.read({ freshness: { kind: 'any' }, appliedIndex: 0, deadline }, (tables) => this.#settingsOf(tables));
  }

  #settingsOf(tables: ReadTables): ClusterSettings {
    return (this.#settings = { hashKey: this.#secrets.hashKeyIn(tables), limits: limitsOf(tables) });
  }
}

export function writeOne(writes: Pick<Writes, 'writeAll'>, context: CallContext, request: WriteRequest): Promise<ProposalResult> {
  return new Promise((resolve, reject) => {
    writes.writeAll(context, [request], {
      done: (_at, done) => {
        context.trace?.written(request, done);
        resolve(done);
      },
      failed: (_at, error) => reject(error),
    });
  });
}

/** What the preparation of a write takes from the state. */
interface WriteSources {
  readonly inputs: VariableInputs;
  /** Null below feature level 9, and if the state is not needed. */
  readonly guesses: GuessSource | null;
}

/** The cluster settings for the preparation of commands. */
interface ClusterSettings {
  /** The key for hashes of secrets. It never changes. */
  readonly hashKey: KeyObject;
  /** May be outdated. Apply uses the newest limits. */
  readonly limits: Limits;
}

function needsNewestState(request: WriteRequest): boolean {
  return comparesValue(request) || keepsValues(request) || dependsOnState(request);
}

/** Whether the rights for a write depend on more than the rules. */
function dependsOnState(request: WriteRequest): boolean {
  return request.emergency === true || restores(request);
}

function proposalOf(context: CallContext, body: CommandBody, metadata: CommandMetadata, version: number): Proposal {
  return {
    level: commandLevel(body),
    group: onlyGroup,
    namespace: metadata.namespace,
    principal: context.principal,
    authorisationRevision: version,
    session: metadata.session,
    reason: encodeUtf8(metadata.reason),
    body,
  };
}

function withBody(proposal: Proposal, body: WriteBody): Proposal {
  return { ...proposal, body, level: commandLevel(body) };
}

const noVariables: KnownVariables = { of: () => null };
