import { durationMs, timestampFromMs } from '@bufbuild/protobuf/wkt';
import { type Alarm, alarmKinds, featureLevelMax, limitsOf, positionOf, readIntegrity, readKeyring } from '@env-cli/environments';
import { metaKeys, type ReadTables, type Revision, revisionAtTime, tableNames, toRevision } from '@env-cli/keyspace';
import { type LossScope, survivalOf } from '@env-cli/operating';
import { hexOf } from '@env-cli/support';
import {
  AlarmKind as WireAlarmKind,
  type ClusterAddKeyHolderRequest,
  ClusterAddKeyHolderResponseSchema,
  type ClusterAlarmsRequest,
  ClusterAlarmsResponseSchema,
  type ClusterBackupRequest,
  type ClusterCompactRequest,
  ClusterCompactResponseSchema,
  type ClusterDefaultsRequest,
  ClusterDefaultsResponseSchema,
  type ClusterKeysRequest,
  ClusterKeysResponseSchema,
  type ClusterLoadRequest,
  ClusterLoadResponseSchema,
  type ClusterRemoveKeyHolderRequest,
  ClusterRemoveKeyHolderResponseSchema,
  type ClusterRotateDataKeyRequest,
  ClusterRotateDataKeyResponseSchema,
  type ClusterRotateMasterKeyRequest,
  ClusterRotateMasterKeyResponseSchema,
  type ClusterSetQuotaRequest,
  ClusterSetQuotaResponseSchema,
  type ClusterStatusRequest,
  ClusterStatusResponseSchema,
  LossScope as WireLossScope,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import { OPTIONS, type OptionValues } from '../../base/options/table.ts';
import { STORAGE_BYTES } from '../../base/storage.ts';
import { softwareVersion } from '../../base/version.ts';
import { afterCommit, type CallContext } from '../../calls/admission/call-context.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { LeaderCalls } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { natural } from '../../calls/requests/integers.ts';
import { defaultNamespace } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { requireReviewOfEmergency } from '../../calls/rights/emergency-demands.ts';
import type { Keyring } from '../../calls/secrets/keyring.ts';
import { KEYRING } from '../../calls/secrets/open-secrets.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { mirrorAlarms } from '../mirrors/status/mirror-alarms.ts';
import { Backups } from './backup/backups.ts';
import { spaceAdvice } from './callers/block-advice.ts';
import { MemberCallers } from './callers/member-callers.ts';
import { confirmedRead } from './confirmed-read.ts';
import { MemberHealth } from './health/member-health.ts';
import { alarmSentences } from './integrity/alarm-messages.ts';
import { KeyRotation, keysResponse } from './key-rotation.ts';
import { memberReports } from './member-reports.ts';
import { roles } from './member-roles.ts';
import { quotaBytesMaxFor } from './quota-capacity.ts';
import { forCluster } from '../../calls/rights/demand.ts';
import { ownLoad } from './scaling/member-load.ts';
import { missingVoters } from './scaling/missing-voters.ts';
import { ReaderAdvice } from './scaling/reader-advice.ts';

const service = 'envcli.v1.Cluster';

/** The methods of `envcli.v1.Cluster`, except those for members. */
@Controller()
export class ClusterController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(KEYRING) private readonly keyring: Keyring | null,
    @Inject(Backups) private readonly backups: Backups,
    @Inject(OPTIONS) private readonly options: OptionValues,
    @Inject(STORAGE_BYTES) private readonly storageBytes: () => number,
    @Inject(KeyRotation) private readonly rotation: KeyRotation,
    @Inject(ReaderAdvice) private readonly advice: ReaderAdvice,
    @Inject(LeaderCalls) private readonly calls: LeaderCalls,
    @Inject(MemberHealth) private readonly health: MemberHealth,
    @Inject(MemberCallers) private readonly callers: MemberCallers,
  ) {}

  @GrpcMethod(service, 'Status')
  async status({ allMembers }: ClusterStatusRequest, context: CallContext): Promise<Encoded> {
    const { member, storageBytes } = this;
    // The leader can get the call of `doctor` from another member. The list can raise an alarm, so it comes before the read.
    if (allMembers || context.forwardedBy !== null) await this.health.checkBackups(context.deadline);
    const { snapshot, position, quotaBytes, hashes, integrity, ofMirrors } = await this.#readLocal(context, (state) => ({
      snapshot: state,
      position: positionOf(state.tables),
      quotaBytes: limitsOf(state.tables).quotaBytes,
      hashes: hashesOf(state.tables),
      integrity: readIntegrity(state.tables),
      ofMirrors: mirrorAlarms(state),
    }));
    const view = member.view();
    const readers = this.advice.current();
    const status = {
      clusterId: hexOf(member.identity.clusterId),
      epoch: BigInt(member.identity.epoch),
      memberId: BigInt(view.memberId),
      role: roles[view.role],
      leaderId: BigInt(view.leaderId ?? 0),
      term: BigInt(view.term),
      commitIndex: BigInt(view.commitIndex),
      appliedIndex: BigInt(position.appliedIndex),
      firstLogIndex: BigInt(view.firstLogIndex),
      lastLogIndex: BigInt(view.lastLogIndex),
      revision: BigInt(position.revision),
      compactedRevision: BigInt(position.floor),
      featureLevel: position.featureLevel,
      hashes,
      version: softwareVersion,
      nodeVersion: process.versions.node,
      opensslVersion: process.versions.openssl,
      storeBytes: BigInt(storageBytes()),
      logBytes: BigInt(view.logBytes),
      alarms: [...integrity.alarms.map(wireAlarm), ...ofMirrors],
      agreedIndex: BigInt(integrity.agreedIndex),
      stateBytes: BigInt(position.stateBytes),
      quotaBytes: BigInt(quotaBytes),
      featureLevelMax,
      drill: member.isDrill,
      missingVoters: missingVoters(member, this.options),
      ...(readers && { readers }),
      survival: survivalOf(view.members).map(({ scope, survives, needed }) => ({
        scope: wireLossScopes[scope],
        survives,
        needed: [...needed],
      })),
    };
    const withHealth = () => ({ ...status, health: this.health.report(position.peopleTimeMs) });
    if (!allMembers) return responseOf(ClusterStatusResponseSchema, snapshot.header, withHealth());
    const own = this.health.checkIssuers(context.deadline).then(withHealth);
    const encoded = own.then((full) => responseOf(ClusterStatusResponseSchema, snapshot.header, full));
    const members = await memberReports(this.calls, member, encoded, context);
    return responseOf(ClusterStatusResponseSchema, snapshot.header, { ...(await own), members });
  }

  @GrpcMethod(service, 'Defaults')
  defaults(_request: ClusterDefaultsRequest, context: CallContext): Promise<Encoded> {
    const provider = this.options['cloud.enabled'] ? defaultProviders[this.options['cloud.default_provider']] : '';
    const defaults = { provider, cloudsImitated: this.options['cloud.imitated'] };
    return this.#readLocal(context, ({ header }) => responseOf(ClusterDefaultsResponseSchema, header, defaults));
  }

  @GrpcMethod(service, 'Load')
  load(_request: ClusterLoadRequest, context: CallContext): Promise<Encoded> {
    return this.#readLocal(context, ({ header, rights }) => {
      if (context.forwardedBy === null) rights.require(() => forCluster('inspect'));
      return responseOf(ClusterLoadResponseSchema, header, {
        ...ownLoad(),
        diskWaitSeconds: this.member.disk.recentWaitMs / 1000,
      });
    });
  }

  @GrpcMethod(service, 'Compact')
  async compact(request: ClusterCompactRequest, context: CallContext): Promise<Encoded> {
    const revision = await this.#revisionToCompact(request, context);
    const frame = { namespace: defaultNamespace, session: null, reason: '' };
    const { appliedIndex } = await this.writes.propose(context, { kind: 'compact', revision }, frame);
    const demand = { freshness: { kind: 'any' }, appliedIndex } as const;
    return this.reads.readLocal(afterCommit(context), demand, (snapshot) =>
      responseOf(ClusterCompactResponseSchema, snapshot.header, { compactedRevision: BigInt(snapshot.progress.floor) }),
    );
  }

  @GrpcMethod(service, 'SetQuota')
  async setQuota(request: ClusterSetQuotaRequest, context: CallContext): Promise<Encoded> {
    const quotaBytes = natural(request.quotaBytes, 'quota_bytes');
    const mapBytes = this.options['storage.map_size'];
    const heldBytes = quotaBytesMaxFor(mapBytes);
    if (quotaBytes > heldBytes) {
      const problem = `must be at most ${heldBytes}, which is half of storage.map_size of this member (${mapBytes} bytes)`;
      throw invalid('quota_bytes', problem);
    }
    const body = { kind: 'set-quota' as const, quotaBytes };
    const frame = { namespace: defaultNamespace, session: null, reason: '' };
    const { appliedIndex } = await this.writes.propose(context, body, frame);
    return this.reads.readLocal(
      afterCommit(context),
      { freshness: { kind: 'any' }, appliedIndex } as const,
      ({ header, tables }) =>
        responseOf(ClusterSetQuotaResponseSchema, header, {
          quotaBytes: BigInt(limitsOf(tables).quotaBytes),
          stateBytes: BigInt(positionOf(tables).stateBytes),
        }),
    );
  }

  @GrpcMethod(service, 'Alarms')
  async alarms(request: ClusterAlarmsRequest, context: CallContext): Promise<Encoded> {
    // Validate all alarms before clearing the first one, so that an invalid request changes nothing.
    const clear = request.clear.map(({ kind, memberId }, place) => ({
      kind: 'clear-alarm' as const,
      alarm: alarmKindOf(kind, `clear[${place}].kind`),
      member: memberIdOf(memberId, `clear[${place}].member_id`),
    }));
    if (clear.length > clearMax)
      throw invalid('clear', `names ${clear.length} alarms, but at most ${clearMax} can be cleared at once`);
    if (clear.some(({ alarm }) => alarm === 'emergency-write'))
      await this.reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, requireReviewOfEmergency);
    let appliedIndex = 0;
    for (const body of clear) {
      const frame = { namespace: defaultNamespace, session: null, reason: '' };
      ({ appliedIndex } = await this.writes.propose(context, body, frame));
    }
    const demand = { freshness: { kind: 'any' }, appliedIndex } as const;
    return this.reads.readLocal(clear.length > 0 ? afterCommit(context) : context, demand, (snapshot) => {
      const alarms = readIntegrity(snapshot.tables).alarms.map(wireAlarm);
      const space = alarms.find(({ kind }) => kind === WireAlarmKind.SPACE_LOW);
      if (space) space.nextStep = [space.nextStep, ...spaceAdvice(this.callers.rows(), snapshot.rights)].join(' ');
      return responseOf(ClusterAlarmsResponseSchema, snapshot.header, {
        alarms: [...alarms, ...mirrorAlarms(snapshot)],
      });
    });
  }

  @GrpcMethod(service, 'Backup')
  backup(request: ClusterBackupRequest, context: CallContext): AsyncIterable<Encoded> {
    return this.backups.stream(request, context);
  }

  @GrpcMethod(service, 'Keys')
  async keys(_request: ClusterKeysRequest, context: CallContext): Promise<Encoded> {
    // The keyring in memory follows the state only once a second, and a rollback can just have lowered this number.
    return await this.#readLocal(context, ({ header, tables }) => {
      const resealedDataKeyId = BigInt(readKeyring(tables)?.resealedId ?? 0);
      return responseOf(ClusterKeysResponseSchema, header, { ...keysResponse(this.keyring), resealedDataKeyId });
    });
  }

  @GrpcMethod(service, 'RotateDataKey')
  async rotateDataKey(_request: ClusterRotateDataKeyRequest, context: CallContext): Promise<Encoded> {
    const dataKeyId = await this.rotation.rotateDataKey(context);
    const { header } = await this.#readLocal(context, (snapshot) => snapshot);
    return responseOf(ClusterRotateDataKeyResponseSchema, header, { dataKeyId: BigInt(dataKeyId) });
  }

  @GrpcMethod(service, 'RotateMasterKey')
  async rotateMasterKey(request: ClusterRotateMasterKeyRequest, context: CallContext): Promise<Encoded> {
    const masterKey = await this.rotation.rotateMasterKey(context, request);
    const { header } = await this.#readLocal(context, (snapshot) => snapshot);
    return responseOf(ClusterRotateMasterKeyResponseSchema, header, { masterKey });
  }

  @GrpcMethod(service, 'AddKeyHolder')
  async addKeyHolder({ holder }: ClusterAddKeyHolderRequest, context: CallContext): Promise<Encoded> {
    if (holder === undefined) throw invalid('holder', 'is missing');
    await this.rotation.addKeyHolder(context, holder);
    const { header } = await this.#readLocal(context, (snapshot) => snapshot);
    return responseOf(ClusterAddKeyHolderResponseSchema, header, {});
  }

  @GrpcMethod(service, 'RemoveKeyHolder')
  async removeKeyHolder(request: ClusterRemoveKeyHolderRequest, context: CallContext): Promise<Encoded> {
    const masterKey = await this.rotation.removeKeyHolder(context, request);
    const { header } = await this.#readLocal(context, (snapshot) => snapshot);
    return responseOf(ClusterRemoveKeyHolderResponseSchema, header, { masterKey });
  }

  async #revisionToCompact({ revision, olderThan }: ClusterCompactRequest, context: CallContext): Promise<Revision> {
    if (olderThan === undefined) return toRevision(natural(revision, 'revision'));
    if (revision !== 0n) throw invalid('older_than', 'cannot be used with revision');
    // Do not use `milliseconds`: it limits a duration to one day, which would delete too much.
    const ageMs = durationMs(olderThan);
    if (ageMs <= 0 || olderThan.nanos < 0 || olderThan.nanos >= 1e9)
      throw invalid('older_than', 'must be a duration of 1 ms or more');
    return confirmedRead(this.reads, context, ({ tables, progress }) => revisionAtTime(tables, progress, Date.now() - ageMs));
  }

  /** Reads the local state, even if it is outdated. These calls must also work without a leader. */
  #readLocal<T>(context: CallContext, work: (snapshot: Snapshot) => T): Promise<T> {
    return this.reads.readLocal(context, { freshness: { kind: 'any' }, appliedIndex: 0 }, work);
  }
}

const defaultProviders = { none: '', aws: 'aws-ssm', azure: 'azure-key-vault', gcp: 'gcp-secret-manager' } as const;

const wireLossScopes: Readonly<Record<LossScope, WireLossScope>> = {
  member: WireLossScope.MEMBER,
  zone: WireLossScope.ZONE,
  region: WireLossScope.REGION,
};

/** More alarms than the largest cluster can have. */
const clearMax = 64;

const wireAlarmKinds: Readonly<Record<Alarm['kind'], WireAlarmKind>> = {
  'state-diverged': WireAlarmKind.STATE_DIVERGED,
  'state-disagreed': WireAlarmKind.STATE_DISAGREED,
  'state-rotten': WireAlarmKind.STATE_ROTTEN,
  'space-low': WireAlarmKind.SPACE_LOW,
  'emergency-access': WireAlarmKind.EMERGENCY_ACCESS,
  'audit-deleted-early': WireAlarmKind.AUDIT_DELETED_EARLY,
  frozen: WireAlarmKind.FROZEN,
  'emergency-write': WireAlarmKind.EMERGENCY_WRITE,
  'protection-changed': WireAlarmKind.PROTECTION_CHANGED,
  'protected-mirror-changed': WireAlarmKind.PROTECTED_MIRROR_CHANGED,
  'protected-person-invited': WireAlarmKind.PROTECTED_PERSON_INVITED,
  'backup-newer': WireAlarmKind.BACKUP_NEWER,
  'backups-lost': WireAlarmKind.BACKUPS_LOST,
};

function wireAlarm(alarm: Alarm) {
  const { kind, member, index, raisedAtMs } = alarm;
  return {
    ...alarmSentences(alarm),
    kind: wireAlarmKinds[kind],
    memberId: BigInt(member),
    index: BigInt(index),
    raisedTime: timestampFromMs(raisedAtMs),
  };
}

function alarmKindOf(requested: WireAlarmKind, field: string): Alarm['kind'] {
  const found = alarmKinds.find((kind) => wireAlarmKinds[kind] === requested);
  if (found === undefined) throw invalid(field, 'is not a kind of alarm that can be cleared');
  return found;
}

function memberIdOf(requested: bigint, field: string): number {
  if (requested > 0xffff_ffffn) throw invalid(field, 'is not a member id; the highest is 4294967295');
  return Number(requested);
}

function invalid(field: string, problem: string): Refused {
  return new Refused({ code: 'invalid', field, problem });
}

/** Size of the hash of a table, and of the header before the first hash. */
const hashBytes = 8;
const hashesHeadBytes = 1;

/** The hashes of the tables, as the state stores them. */
function hashesOf(tables: ReadTables): { readonly table: string; readonly hash: string }[] {
  const row = tables.get('meta', metaKeys.hashes);
  if (row === undefined) return [];
  return tableNames
    .filter((table) => table !== 'meta')
    .map((table, at) => {
      const from = hashesHeadBytes + at * hashBytes;
      return { table, hash: hexOf(row.subarray(from, from + hashBytes)) };
    });
}
