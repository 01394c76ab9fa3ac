import { access, tokens } from './access.ts';
import { backups } from './backups.ts';
import { callers } from './callers.ts';
import { certificates } from './certificates.ts';
import { alarms, proxy, quota, versions } from './cluster.ts';
import { environments, mirrors, regions, rotations } from './data.ts';
import type { Facts } from './facts.ts';
import type { Check } from './finding.ts';
import { issuers } from './issuers.ts';
import { clocks, disks, keys } from './machines.ts';
import { members, quorum } from './members.ts';
import { statusesOf } from './seen-members.ts';

/** By their ids, in the order of the output. To add a subject, add its facts and one function. */
const checks = {
  proxy,
  quorum,
  members,
  versions,
  clocks,
  disks,
  quota,
  callers,
  alarms,
  certificates,
  keys,
  backups,
  access,
  tokens,
  issuers,
  mirrors,
  environments,
  rotations,
  regions,
};

export const clusterChecks: Readonly<Record<string, (facts: Facts) => Check>> = Object.fromEntries(
  Object.entries(checks).map(([id, check]) => [id, (facts) => fitToStandalone(check(facts), facts)]),
);

/** A standalone member has no folder of `cluster init`, so the commands that need one cannot help. */
function* fitToStandalone(check: Check, facts: Facts): Check {
  const isStandalone = statusesOf(facts).some(({ health }) => health?.details?.standalone);
  for (;;) {
    const { done, value } = check.next();
    if (done === true) return value;
    yield isStandalone && /^env-cli cluster \S+ FOLDER/.test(value.next) ? { ...value, next: 'env-cli cluster status' } : value;
  }
}
