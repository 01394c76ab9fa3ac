import { fromBinary, type MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { MasterKeyProblem } from '@env-cli/encryption';
import { hexOf } from '@env-cli/support';
import { keyServiceProblem } from '@env-cli/provider-registry';
import {
  ClusterKeysRequestSchema,
  type ClusterKeysResponse,
  ClusterKeysResponseSchema,
  type ClusterRemoveKeyHolderRequest,
  type ClusterRotateMasterKeyRequest,
  type KeyHolder,
} from '@env-cli/wire';
import { Inject, Injectable } from '@nestjs/common';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { forwardedRead, LeaderCalls } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { defaultNamespace } from '../../calls/requests/requested-names.ts';
import { isRecoveryKey, type RequestedHolder } from '../../calls/secrets/key-holders.ts';
import type { Keyring } from '../../calls/secrets/keyring.ts';
import type { KeyChangeProposer } from '../../calls/secrets/keyring-proposals.ts';
import { KEYRING } from '../../calls/secrets/open-secrets.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { confirmedRead } from './confirmed-read.ts';

/** Returns the keys for `Cluster.Keys`. */
export function keysResponse(keyring: Keyring | null): MessageInitShape<typeof ClusterKeysResponseSchema> {
  const status = requireKeyring(keyring).status();
  const { masterKey, masterKeysHere, masterKeyProblem, holders, servicesHere, dataKeys, sealingId, resealedId } = status;
  return {
    masterKey,
    keyHolders: [...holders],
    keyServicesHere: [...servicesHere],
    masterKeysHere: [...masterKeysHere],
    masterKeyProblem,
    dataKeys: dataKeys.map(({ id, createdAtMs, sealsTaken }) => ({
      id: BigInt(id),
      createdTime: timestampFromMs(createdAtMs),
      sealsTaken: BigInt(sealsTaken),
      cipher: keyring?.cipherOf(id) ?? '',
    })),
    sealingDataKeyId: BigInt(sealingId),
    resealedDataKeyId: BigInt(resealedId),
  };
}

/** Changes the keys of the cluster and their holders. */
@Injectable()
export class KeyRotation {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(LeaderCalls) private readonly leader: LeaderCalls,
    @Inject(KEYRING) private readonly keyring: Keyring | null,
  ) {}

  /** Adds a data key and returns its id. */
  async rotateDataKey(context: CallContext): Promise<number> {
    const keyring = requireKeyring(this.keyring);
    await confirmedRead(this.reads, context, () => undefined);
    return withRefusals(() => keyring.rotateDataKey(this.#proposerFor(context)));
  }

  /** Wraps all data keys with another master key, if every member can get it. Returns its name. */
  async rotateMasterKey(context: CallContext, { force, to }: ClusterRotateMasterKeyRequest): Promise<string> {
    return this.#changeMasterKey(context, async (keyring) => {
      const present = keyring.heldBy();
      const isFile = to.length === 0 ? present.length === 0 : to.length === 1 && to[0] === 'file';
      if (isFile) return this.#rotateToFile(context, keyring, force);
      const services = to.map((name, place) => requestedService(name, `to[${place}]`));
      const holders = to.length === 0 ? present : [...services, ...present.filter(({ name }) => isRecoveryKey(name))];
      await this.#checkHolders(context, holders, force);
      return keyring.createMasterKey(this.#proposerFor(context), holders);
    });
  }

  /** Adds a holder of the master key. A key service that already holds it encrypts it again, with the newest version of its key. */
  async addKeyHolder(context: CallContext, holder: KeyHolder): Promise<void> {
    const requested = requestedHolder(holder);
    await this.#changeMasterKey(context, async (keyring) => {
      const present = keyring.heldBy();
      if (present.length === 0) {
        throw holderRefused("the master key is in a file or a command. Run 'env-cli cluster rotate-master-key --to' first");
      }
      if (isRecoveryKey(requested.name) && present.some(({ name }) => name === requested.name))
        throw holderRefused(`${requested.name} already exists. Choose another name, or remove it first`);
      await keyring.addHolder(this.#proposerFor(context), requested);
    });
  }

  /** Removes a holder of the master key, and creates a master key that it does not have. Returns the name of the new master key. */
  async removeKeyHolder(context: CallContext, { name, force }: ClusterRemoveKeyHolderRequest): Promise<string> {
    return this.#changeMasterKey(context, async (keyring) => {
      const present = keyring.heldBy();
      const holders = present.filter((holder) => holder.name !== name);
      if (holders.length === present.length) throw holderRefused(`${name} does not hold the master key`);
      await this.#checkHolders(context, holders, force);
      return keyring.createMasterKey(this.#proposerFor(context), holders);
    });
  }

  /** Proposes changes of the keys with the caller as their author. The cluster refuses them if the caller has lost its right. */
  #proposerFor(context: CallContext): KeyChangeProposer {
    const metadata = { namespace: defaultNamespace, session: null, reason: '' };
    return (body) => this.writes.propose(context, body, metadata);
  }

  /** Runs a change with the newest keys of the cluster. */
  async #changeMasterKey<T>(context: CallContext, change: (keyring: Keyring) => Promise<T>): Promise<T> {
    const keyring = requireKeyring(this.keyring);
    await confirmedRead(this.reads, context, () => undefined);
    return withRefusals(async () => {
      await keyring.refresh();
      return change(keyring);
    });
  }

  async #rotateToFile(context: CallContext, keyring: Keyring, force: boolean): Promise<string> {
    const masterKey = hexOf(keyring.newestMasterKey().name);
    const { masterKey: inUse, where } = keyring.status();
    // A key command may return a new key under the same name. In that case, its data keys are wrapped again.
    if (masterKey !== '' && masterKey === inUse) throw new Refused({ code: 'master-key-same', masterKey, where });
    if (!force && masterKey !== '') {
      const members = await this.#membersWithout(context, ({ masterKeysHere }) => masterKeysHere.includes(masterKey));
      if (members.length > 0) throw new Refused({ code: 'master-key-missing', masterKey, members });
    }
    await keyring.rotateMasterKey(this.#proposerFor(context));
    return masterKey;
  }

  /** Refuses holders with which a member could not start. */
  async #checkHolders(context: CallContext, holders: readonly RequestedHolder[], force: boolean): Promise<void> {
    const services = holders.map(({ name }) => name).filter((name) => !isRecoveryKey(name));
    if (services.length === 0) throw holderRefused('the master key needs at least one key service');
    if (force) return;
    const canStart = ({ keyServicesHere }: ClusterKeysResponse) => keyServicesHere.some((name) => services.includes(name));
    const members = await this.#membersWithout(context, canStart);
    if (members.length > 0) throw new Refused({ code: 'key-services-missing', services, members });
  }

  /** Returns the other members whose keys do not meet the condition, or that do not respond. */
  async #membersWithout(context: CallContext, condition: (keys: ClusterKeysResponse) => boolean): Promise<number[]> {
    const { memberId, members } = this.member.view();
    const request = forwardedRead('/envcli.v1.Cluster/Keys', ClusterKeysRequestSchema, {
      $typeName: 'envcli.v1.ClusterKeysRequest',
    });
    const results = members
      .filter((member) => member.memberId !== memberId)
      .map(async (member) => {
        if (member.apiAddress === null) return member.memberId;
        const response = await this.leader.callMember(member.apiAddress, request, context).catch(() => null);
        return response !== null && condition(fromBinary(ClusterKeysResponseSchema, response)) ? null : member.memberId;
      });
    return (await Promise.all(results)).filter((member) => member !== null);
  }
}

const recoveryName = /^recovery:[A-Za-z0-9._-]{1,64}$/;

function requestedHolder({ name, recoveryPublicKey }: KeyHolder): RequestedHolder {
  if (!isRecoveryKey(name)) return requestedService(name, 'holder.name');
  if (recoveryName.test(name)) return { name, recoveryPublicKey };
  throw new Refused({ code: 'invalid', field: 'holder.name', problem: 'must have the form recovery:NAME' });
}

function requestedService(name: string, field: string): RequestedHolder {
  const problem = keyServiceProblem(name);
  if (problem !== null) throw new Refused({ code: 'invalid', field, problem });
  return { name, recoveryPublicKey: new Uint8Array() };
}

function holderRefused(problem: string): Refused {
  return new Refused({ code: 'key-holder-refused', problem });
}

function requireKeyring(keyring: Keyring | null): Keyring {
  if (keyring === null) throw new Refused({ code: 'nothing-sealed' });
  return keyring;
}

async function withRefusals<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof MasterKeyProblem) throw new Refused({ code: 'master-key-unusable', problem: error.message });
    throw error;
  }
}
