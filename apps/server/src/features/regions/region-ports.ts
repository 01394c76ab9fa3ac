import { type KeyObject, randomBytes } from 'node:crypto';
import { type Freshness, RegionError, type RegionKeys, type RegionMember, type RegionPorts } from '@env-cli/federation';
import { regionLimits } from '@env-cli/regions';
import { hexOf } from '@env-cli/support';
import { showAddress } from '../../base/options/kinds.ts';
import type { OptionValues } from '../../base/options/table.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { rpcStatusOf } from '../../calls/errors/status.ts';
import type { RegionTransport } from '../../calls/regions/region.ts';
import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { keyedHash } from '../../calls/secrets/keyed-hash.ts';
import type { Secrets } from '../../calls/secrets/secrets.ts';
import { problemOfPattern } from '../../calls/writes/patterns.ts';
import { type Member, MemberUnavailable, type ReadNeed } from '../../member/member.ts';
import { SiteWatch } from './site-watch.ts';

/** Shorter than the time for which another region waits, so that it learns the cause. */
const readMsMax = 4_000;
const proposalMsMax = 10_000;

const freshnessOf = {
  strong: { kind: 'strong' },
  recent: { kind: 'fresh-within', maxLagMs: 3_000 },
  any: { kind: 'any' },
} as const satisfies Record<Freshness, ReadNeed['freshness']>;

export interface PortParts {
  readonly member: Member;
  readonly secrets: Secrets;
  readonly transport: RegionTransport;
  readonly options: OptionValues;
}

/** Connects `libs/regions/federation` to a member. */
export function regionPortsOf({ member, secrets, transport, options }: PortParts, report: RegionPorts['report']): RegionPorts {
  const regionMember = regionMemberOf(member);
  const sites = new SiteWatch();
  const clusterId = hexOf(member.identity.clusterId);
  return {
    member: regionMember,
    keys: regionKeysOf(secrets, regionMember),
    network: transport,
    clock: {
      monotonicMs: () => performance.now(),
      wallMs: () => Date.now(),
      after: (ms, run) => {
        const timer = setTimeout(run, Math.ceil(ms));
        return () => clearTimeout(timer);
      },
    },
    gossipIntervalMs: options['distributed.gossip_interval'],
    random: () => randomBytes(6).readUIntBE(0, 6) / 2 ** 48,
    isValidPattern: (pattern) => problemOfPattern(pattern) === null,
    describe: () => ({
      ...transport.identity,
      addresses: addressesOf(member, options),
      clusterId,
      clusterEpoch: member.identity.epoch,
    }),
    siteRisk: () => sites.risk(member.view().members, performance.now()),
    report,
  };
}

/** Converts the expected failures of a member. Returns other errors unchanged. */
export function asRegionError(error: unknown): unknown {
  if (!(error instanceof MemberUnavailable || error instanceof Refused)) return error;
  const { message } = rpcStatusOf(error instanceof Refused ? error.refusal : { code: error.code, problem: error.message });
  return RegionError.withNextStep('unavailable', message.replace(/\.$/, ''));
}

function throwAsRegionError(error: unknown): never {
  throw asRegionError(error);
}

function withRegionErrors<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw asRegionError(error);
  }
}

function regionMemberOf(member: Member): RegionMember {
  return {
    read: (freshness, work) =>
      member
        .read({ freshness: freshnessOf[freshness], appliedIndex: 0, deadline: performance.now() + readMsMax }, work)
        .catch(throwAsRegionError),
    propose: (body) =>
      member
        .propose(internalProposal(body, { principal: 'replication manager' }), performance.now() + proposalMsMax)
        .then(({ result }) => result, throwAsRegionError),
    onApplied: (listener) => {
      const removals = [member.onApplied(listener), member.onStateReplaced(listener)];
      return () => removals.forEach((remove) => remove());
    },
  };
}

function regionKeysOf(secrets: Secrets, member: RegionMember): RegionKeys {
  let knownHashKey: KeyObject | undefined;
  return {
    mode: secrets.seals ? 'encrypted' : secrets.isOpen ? 'plain' : 'locked',
    open: (place, stored) =>
      stored.secret || stored.value.kind === 'sealed'
        ? withRegionErrors(() => secrets.open(place, stored, 'once'))
        : stored.value.bytes,
    sealer: async (count) => {
      const hashKey = (knownHashKey ??= await member.read('any', (tables) => secrets.hashKeyIn(tables)));
      await secrets.ensureSeals(count)?.catch(throwAsRegionError);
      return (place, bytes, canStayPlain) => ({
        value: canStayPlain && !secrets.isOpen ? { kind: 'plain', bytes } : withRegionErrors(() => secrets.seal(place, bytes)),
        hash: keyedHash(hashKey, bytes),
      });
    },
  };
}

function addressesOf(member: Member, options: OptionValues): string[] {
  const { 'distributed.region_advertise': advertised, 'distributed.region_listen': listen } = options;
  if (advertised.length > 0) return advertised.map(showAddress);
  const addresses = member.view().members.map(({ peerAddress }) => peerAddress.replace(/\d+$/, String(listen.port)));
  return [...new Set(addresses)].slice(0, regionLimits.addressesMax);
}
