import { shellWord } from '@env-cli/support';

import {
  changedOptions,
  type MemberConfiguration,
  parseConfiguration,
  unitName,
} from '../../cluster-folder/member-configuration.ts';
import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { oneLine } from '../../output/text.ts';
import { buildNameOf, nodeChangeOf } from './node-change.ts';
import { type Hashes, isSamePackage, type PackageFacts, type WantedState } from './wanted-state.ts';

/** The result of deploy/machine/inspection.mjs. */
export interface MachineState {
  /** The file `member.toml`. Null if no member is installed. */
  readonly configuration: string | null;
  /** The file that an interrupted job has staged. */
  readonly nextConfiguration: string | null;
  readonly certificate: string;
  readonly authorities: string;
  /** Of the unit and the files in /etc/env-cli. */
  readonly hashes: Hashes;
  /** The files that were sent. The digest is null until the first job. */
  readonly record: { readonly hashes: Hashes; readonly digest: string | null };
  /** The files that are newer than the process. */
  readonly changedSinceStart: readonly string[];
  readonly package: PackageFacts | null;
  readonly nextPackage: PackageFacts | null;
  readonly hasData: boolean;
  readonly hasPermit: boolean;
  readonly isRunning: boolean;
  /** The member starts after a reboot. */
  readonly isEnabled: boolean;
}

export interface Comparison {
  readonly wanted: WantedState;
  readonly found: MachineState;
}

export interface MemberPlan extends Comparison {
  readonly action: 'none' | 'install' | 'start' | 'restart';
  readonly sent: readonly string[];
  readonly removed: readonly string[];
  /** The files of which the machine keeps a copy. */
  readonly kept: readonly string[];
  readonly options: readonly string[];
  readonly changesPackage: boolean;
}

export interface Plan {
  readonly members: readonly MemberPlan[];
  /** The cluster serves no calls, so no member waits for another one. */
  readonly isOutage: boolean;
  /** A restart stops the service, because the cluster has fewer than three voters. */
  readonly interruptsService: boolean;
  /** The members of the cluster that the folder lacks. */
  readonly omitted: readonly number[];
}

export interface PlanRules {
  readonly folderPath: string;
  /** The digests of all states that this folder has sent. */
  readonly history: readonly string[];
  readonly newMembers: readonly number[];
  readonly overwrites: boolean;
  readonly isUpgrade: boolean;
}

/** Decides what happens on each machine, or throws a refusal. */
export function planMembers(comparisons: readonly Comparison[], rules: PlanRules): MemberPlan[] {
  const plans = comparisons.map((each) => (each.found.configuration === null ? installationOf(each) : changeOf(each, rules)));
  // A member deletes its permit at the bootstrap. A copy of the folder can still have one.
  const isBootstrapped = plans.some(({ found }) => found.configuration !== null && !found.hasPermit);
  for (const { wanted, found, action } of plans) {
    const { id, host } = wanted.member;
    if (found.hasPermit || found.isRunning || rules.newMembers.includes(id)) continue;
    if (action === 'install' ? wanted.hasPermit && !isBootstrapped : found.hasData) continue;
    const folder = shellWord(rules.folderPath);
    throw refusedError(
      `${host} does not have member ${id} with its data, and an empty member must not start under that id. Run 'env-cli cluster replace ${folder} ${id} ${shellWord(host)}'`,
    );
  }
  return plans;
}

function installationOf(comparison: Comparison): MemberPlan {
  const sent = Object.keys(comparison.wanted.hashes);
  return { ...comparison, action: 'install', sent, removed: [], kept: [], options: [], changesPackage: true };
}

function changeOf(comparison: Comparison, rules: PlanRules): MemberPlan {
  const { wanted, found } = comparison;
  const installed = installedConfiguration(comparison);
  const names = Object.keys({ ...wanted.hashes, ...found.record.hashes });
  const changed = names.filter((name) => found.hashes[name] !== wanted.hashes[name]);
  const edited = changed.filter((name) => name in found.hashes && found.hashes[name] !== found.record.hashes[name]);
  // A package that was unpacked by hand can still have the earlier Node.js.
  const changesNode = rules.isUpgrade && nodeChangeOf(found.package, wanted.package) !== null;
  const changesPackage = changesNode || !isSamePackage(found.package, wanted.package);
  const differs = changed.length > 0 || changesPackage;
  const isOutdated = differs && found.record.digest !== null && !rules.history.includes(found.record.digest);
  if (isOutdated && !rules.overwrites)
    throw new CliError(
      exitCodes.conflict,
      `${rules.folderPath} is outdated: another copy of the folder has changed ${wanted.member.host}. Use that copy, or run 'env-cli cluster fetch ${shellWord(rules.folderPath)}'. To undo its changes, add --overwrite`,
    );
  if (edited.length > 0 && !rules.overwrites) throw editedError(wanted, edited, rules);
  if (changesPackage && !rules.isUpgrade) requireRepair(comparison, rules);
  const isStale = found.changedSinceStart.some((name) => names.includes(name));
  const removed = changed.filter((name) => !(name in wanted.hashes));
  return {
    ...comparison,
    action: found.isRunning ? (differs || isStale ? 'restart' : 'none') : 'start',
    sent: changed.filter((name) => name in wanted.hashes),
    removed,
    kept: changed.filter((name) => isOutdated || edited.includes(name) || (rules.overwrites && name === 'master.key')),
    options: installed === null ? [] : changedOptions(installed, wanted.configuration),
    changesPackage,
  };
}

/** Refuses another identity. Null if an edit on the machine has damaged the file, and the certificate proves the identity. */
function installedConfiguration({ wanted, found }: Comparison): MemberConfiguration | null {
  const { host, name } = wanted.member;
  let installed: MemberConfiguration;
  try {
    installed = parseConfiguration(found.configuration!, `${host}:/etc/env-cli/member.toml`);
  } catch (error) {
    if (found.hashes['member.pem'] === wanted.hashes['member.pem']) return null;
    throw error;
  }
  const { clusterId, memberId, dataDir } = wanted.configuration;
  if (installed.clusterId !== clusterId || installed.memberId !== memberId)
    throw refusedError(
      `${host} belongs to another member or cluster: it has member ${installed.memberId} of ${oneLine(installed.clusterId)}, and ${name} is member ${memberId} of ${oneLine(clusterId)}. Check the folder and its file 'machines'`,
    );
  if (installed.dataDir !== dataDir)
    throw refusedError(
      `${name}/member.toml changes server.data_dir, so the member would lose its data. Set it to ${oneLine(installed.dataDir)}, as on ${host}`,
    );
  return installed;
}

function editedError({ member }: WantedState, names: readonly string[], { folderPath }: PlanRules): CliError {
  const paths = names.map((name) => (name === unitName ? `/etc/systemd/system/${name}` : `/etc/env-cli/${oneLine(name)}`));
  return new CliError(
    exitCodes.conflict,
    `${paths.join(', ')} ${paths.length === 1 ? 'was' : 'were'} edited on ${member.host}. To keep an edit, copy the file into ${folderPath}/${member.name}. To replace it, add --overwrite, which keeps a copy on the machine`,
  );
}

/** Only an upgrade changes the version, because it takes a backup and knows the feature level. */
function requireRepair({ wanted, found }: Comparison, { overwrites, folderPath }: PlanRules): void {
  if (found.package === null) return;
  const isSameVersion = found.package.version === wanted.package.version;
  if (isSameVersion && overwrites) return;
  const what = isSameVersion
    ? `another build (${oneLine(buildNameOf(found.package))})`
    : `version ${oneLine(found.package.version)}`;
  throw new CliError(
    exitCodes.conflict,
    `${wanted.member.host} has ${what} in /opt/env-cli, and the folder has ${buildNameOf(wanted.package)}. Run 'env-cli cluster upgrade ${shellWord(folderPath)}'${isSameVersion ? ', or add --overwrite' : ''}`,
  );
}

function packageDetails(installed: PackageFacts | null, wanted: PackageFacts): Record<string, string[]> {
  if (installed === null) return { package: [wanted.version] };
  const node = nodeChangeOf(installed, wanted);
  return {
    package: [`${installed.version === wanted.version ? 'another build of' : `${installed.version} ->`} ${wanted.version}`],
    'Node.js':
      node === null ? [] : [`${node.from} -> ${node.to}${node.isOlder ? ' (older, so it can lack security fixes)' : ''}`],
  };
}

/** Names files and options, and never their contents. */
export function planLines({ members, omitted }: Pick<Plan, 'members' | 'omitted'>): string[] {
  const lines = members.flatMap(({ wanted, found, action, sent, removed, kept, options, changesPackage }) => {
    const details = {
      ...(changesPackage && packageDetails(found.package, wanted.package)),
      send: sent,
      options,
      remove: removed,
      overwrite: kept,
      'edited since the member started':
        action === 'restart' ? found.changedSinceStart.filter((name) => name in wanted.hashes) : [],
    };
    const unchanged = found.isEnabled ? 'no change' : 'enable the unit';
    return [
      `member ${wanted.member.id} on ${wanted.member.host}: ${action === 'none' ? unchanged : action}`,
      ...Object.entries(details).flatMap(([title, names]) =>
        names.length === 0 ? [] : `  ${title}: ${oneLine(names.join(', '))}`,
      ),
    ];
  });
  return [...lines, ...omitted.map((id) => `member ${id}: not in the folder, so it gets no change`)];
}

/** For the end of a job that all members need. */
export function omissionWarnings({ omitted }: Plan): string[] {
  return omitted.map(
    (id) =>
      `Warning: member ${id} is not in the folder, and was not changed. Add it as in docs/guide/maintenance.md, and repeat the command.`,
  );
}
