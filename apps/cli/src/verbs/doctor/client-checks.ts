import { isIP } from 'node:net';

import type { Grant } from '@env-cli/client';
import {
  certificateNoticeDays,
  type Check,
  clusterChecks,
  dayMs,
  formatDay,
  notChecked,
  problem,
  resultOf,
  tokenNoticeDays,
  unseen,
  warning,
} from '@env-cli/doctor';
import { shellWord } from '@env-cli/support';

import { problemText } from '../requests/protection-problems.ts';
import type { AddressGap, Facts } from './facts.ts';

const renewAll = 'env-cli cluster renew FOLDER';
const renewUser = 'env-cli certs user NAME --renew --directory FOLDER/certs';
const showContext = 'env-cli context show';
const noConnection = notChecked('no-connection', 'There is no connection.', showContext);

function stepOf({ connection = 'other', cause }: AddressGap): 'dns' | 'tls' | 'proxy' | 'connection' | 'context' {
  if (connection !== 'other') return connection === 'dns' || connection === 'proxy' ? connection : 'tls';
  return cause === 'refused' ? 'context' : 'connection';
}

function failuresAt({ addresses }: Facts, step: ReturnType<typeof stepOf>): AddressGap[] {
  return addresses.value?.flatMap(({ gap }) => (gap !== undefined && stepOf(gap) === step ? [gap] : [])) ?? [];
}

export function isConnected({ addresses }: Facts): boolean {
  return addresses.value?.some(({ gap }) => gap === undefined) ?? false;
}

export function* context(facts: Facts): Check {
  const { gap, value } = facts.addresses;
  if (gap) return yield problem('context-unusable', gap.message, showContext);
  for (const message of new Set(failuresAt(facts, 'context').map((each) => each.message)))
    yield problem('context-unusable', message, showContext);
  for (const { message } of failuresAt(facts, 'connection'))
    yield (isConnected(facts) ? warning : problem)('address-unreachable', message, showContext);
  return `${facts.context ?? 'No context'}: ${value.map(({ address }) => address).join(', ')}`;
}

export function* dns(facts: Facts): Check {
  const { value } = facts.addresses;
  if (value === undefined || failuresAt(facts, 'context').length > 0) return yield noConnection;
  for (const { message } of failuresAt(facts, 'dns')) yield problem('dns-failed', message, showContext);
  const hosts = value.map(({ address }) => address.replace(/^https:\/\//i, '').replace(/\/$/, ''));
  const hasNames = hosts.some((address) => !address.startsWith('[') && isIP(address.split(':')[0]!) === 0);
  return hasNames ? 'All host names of the endpoint resolve.' : 'The endpoint has no host names.';
}

export function* tls(facts: Facts): Check {
  const failures = failuresAt(facts, 'tls');
  for (const { message, connection } of failures)
    yield problem('tls-failed', message, connection === 'member-certificate-expired' ? renewAll : showContext);
  const { ca } = facts.ownEnds;
  // If the folder has a newer CA, the renewal updates the context. Otherwise it asks for `--new-ca`.
  if (ca !== null && ca < facts.now && !isConnected(facts))
    yield problem('ca-ended', `The CA that you trust ended on ${formatDay(ca)}.`, renewAll);
  if (failures.length > 0) return undefined;
  if (!isConnected(facts)) return yield noConnection;
  if ((!facts.hasTls && !facts.hasToken) || hasOpenMember(facts)) {
    const message = 'A member has no TLS, which suits only a trial. From version 0.9.0 on, it starts only with --insecure.';
    yield warning('tls-off', message, 'env-cli cluster init --help');
  }
  return 'The connection is encrypted and verified.';
}

/** Behind a proxy that ends TLS, only the status shows a member whose other ports are open. */
function hasOpenMember({ members }: Facts): boolean {
  const healths = members.value?.reports.flatMap(({ status }) => status?.health ?? []) ?? [];
  return healths.some(({ certificates, details }) => certificates.length === 0 && !details?.standalone);
}

/** The way through a reverse proxy: that of this client, that of the cluster's public URL, and what the members have noticed. */
export function* proxy(facts: Facts): Check {
  const failures = failuresAt(facts, 'proxy');
  for (const { message } of failures) yield problem('proxy-failed', message, showContext);
  if (failures.length === 0 && !isConnected(facts)) return yield noConnection;
  const { publicUrl } = facts;
  // Some networks do not let a server reach its own public address.
  if (publicUrl?.gap !== undefined)
    yield warning('proxy-failed', `This machine cannot use the public URL: ${publicUrl.gap.message}`, 'env-cli doctor');
  yield* clusterChecks['proxy']!(facts);
  return publicUrl && `${publicUrl.address} passes WebSockets to a member.`;
}

export function* identity(facts: Facts): Check {
  const {
    identity: { value, gap },
    ownEnds: { certificate },
    hasToken,
    now,
  } = facts;
  if (gap && !hasToken && certificate !== null && certificate < now) {
    const message = `Your certificate ended on ${formatDay(certificate)}.`;
    // These members have presented a valid certificate.
    if (isConnected(facts) || failuresAt(facts, 'tls').some(({ connection }) => connection === 'client-certificate'))
      return yield problem('identity-ended', message, renewUser);
    const members = 'Those of the members end on the same day as that of the first administrator, and must then be renewed too.';
    return yield problem('identity-ended', `${message} ${members}`, renewAll);
  }
  if (gap?.cause === 'refused' && facts.usesPlatform) {
    const advice = 'An administrator can compare the issuers with ENV_CLI_IDENTITY and ENV_CLI_AUDIENCE.';
    return yield problem('identity-refused', `${gap.message} ${advice}`, 'env-cli issuer list');
  }
  const remedy = facts.hasConnectionToken ? 'env-cli token create SERVICE --read ENVIRONMENT -o connection' : 'env-cli login';
  if (gap?.cause === 'refused') return yield problem('identity-refused', gap.message, remedy);
  if (gap) return yield unseen(gap);
  const { principal, expireTime, grants, mode, loginId } = value;
  if (principal === null) return 'The cluster does not identify its clients.';
  // The login at an issuer renews its short tokens by itself.
  const end = hasToken && !principal.startsWith('service:') && loginId === undefined ? null : expireTime;
  if (end !== null && end.getTime() - now.getTime() <= (hasToken ? tokenNoticeDays : certificateNoticeDays) * dayMs)
    yield warning(
      'identity-ends',
      `Your ${loginId ? 'login' : hasToken ? 'token' : 'certificate'} ends on ${formatDay(end)}.${hasToken ? '' : " 'cluster renew' also renews that of the first administrator."}`,
      loginId ? 'env-cli login' : hasToken ? 'env-cli token create SERVICE' : renewUser,
    );
  if (grants.length === 0 && (mode === 'on' || hasToken))
    yield warning(
      'identity-without-rights',
      `${principal} has no rights. Ask an administrator.`,
      'env-cli access grant SUBJECT viewer SCOPE',
    );
  return end === null ? principal : `${principal}, until ${formatDay(end)}`;
}

/** The check of the console, and the protections. They share a line, so that a healthy report fits on one screen. */
export function* environments(facts: Facts): Check {
  const { findings, summary } = resultOf(clusterChecks['environments']!(facts));
  const hasGap = findings.some(({ state }) => state === 'not-checked');
  yield* findings;
  yield* resultOf(protections(facts)).findings.filter(({ state }) => !hasGap || state !== 'not-checked');
  return summary;
}

function* protections({ protections: { value, gap }, identity: { value: caller }, hasToken }: Facts): Check {
  if (gap) yield unseen(gap);
  for (const each of value ?? [])
    yield warning(
      'protection-unusable-name',
      `${problemText(each)}.`,
      `env-cli protect --namespace ${shellWord(each.namespace)}`,
    );
  const seesAll = caller !== undefined && ((caller.mode !== 'on' && !hasToken) || caller.grants.some(showsAllProtections));
  if (!gap && !seesAll)
    yield unseen({
      cause: 'denied',
      reason: 'ACCESS_DENIED',
      message: 'Protections need the right "audit" for the whole cluster, or "grant" for all namespaces.',
    });
}

function showsAllProtections({ role, namespace, environments: scope }: Grant): boolean {
  return role === 'admin' || role === 'auditor' || (role === 'maintainer' && namespace === '*' && scope === '');
}
