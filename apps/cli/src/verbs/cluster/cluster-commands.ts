import { Option, type Command } from 'commander';

import { alarmArgument, type AlarmArgument } from '../../arguments/alarm-argument.ts';
import {
  durationArgument,
  filledNamesArgument,
  memberIdArgument,
  requiredRevisionArgument,
  sizeArgument,
} from '../../arguments/argument-parsers.ts';
import { addExamples, addOutputOption, addDryRunOption, addRequiredYesOption } from '../../arguments/command-options.ts';
import type { ConfirmFlags } from '../../arguments/confirm.ts';
import { addValidityOption } from '../../arguments/validity-option.ts';
import type { InitFlags } from '../../programs/machines/index.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import { addApplyVerb, addFetchVerb, addUpgradeVerb } from './apply-commands.ts';
import { addKeyVerbs } from './key-commands.ts';
import { addAddVerb, addReplaceVerb, addRestoreVerb } from './rebuild-commands.ts';

/** Registers `env-cli cluster …`. */
export function addClusterVerbs(program: Command, state: ProgramState): void {
  const cluster = program.command('cluster').description('Show the status of the cluster, and maintain it');
  addInitVerb(cluster, state);
  addApplyVerb(cluster, state);
  addUpgradeVerb(cluster, state);
  addAddVerb(cluster, state);
  addReplaceVerb(cluster, state);
  addRestoreVerb(cluster, state);
  addFetchVerb(cluster, state);
  addStatusVerb(cluster, state);
  addTransferLeaderVerb(cluster, state);
  addLevelVerb(cluster, state);
  addAlarmsVerb(cluster, state);
  addKeyVerbs(cluster, state);
  addQuotaVerb(cluster, state);
  addCompactVerb(cluster, state);
}

function addInitVerb(cluster: Command, state: ProgramState): void {
  const init = cluster
    .command('init')
    .description('Write a folder for each machine of a new cluster, and create your context')
    .argument('<name>', 'name of the new context')
    .requiredOption('--machines <hosts>', 'host names or IP addresses, separated by commas', filledNamesArgument)
    .requiredOption('--admin <name>', 'user name of the first administrator')
    .option('--public-url <address>', 'address of the console for browsers; all certificates contain its host')
    .option(
      '--plain-from-proxy <addresses>',
      'IP addresses or ranges of the reverse proxy, which then passes plain HTTP',
      filledNamesArgument,
    )
    .option('--from <source>', "backup of a server that the cluster continues; 'cluster restore' then installs the members")
    .option('--master-key-file <file>', 'master key of that server')
    .option('--backup-url <url>', 'object store for the scheduled backups, such as s3://BUCKET/PREFIX')
    .option('--locations <locations>', 'REGION or REGION/ZONE of each machine, in the same order', filledNamesArgument)
    .option('--leader-preference <locations>', 'where the leader should run, the best location first', filledNamesArgument)
    .option('--region <name>', 'name of the cluster in a federation')
    .option('--jurisdiction <names>', 'jurisdictions whose data the region may hold', filledNamesArgument)
    .option(
      '--region-principals <callers>',
      'callers whose calls other regions can forward, such as us=alice',
      filledNamesArgument,
    )
    .option('--federation <folder>', 'folder of the first region (default: a new federation)')
    .option('--directory <directory>', 'folder to create (default: the name)');
  addExamples(
    addValidityOption(init),
    [
      'env-cli cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice',
      'env-cli cluster init eu --machines a,b,c --admin alice --region eu --locations fra,ams,par',
      'env-cli cluster init us --machines d,e,f --admin alice --region us --federation eu',
    ],
    "'env-cli cluster apply' then installs the members. See docs/guide/first-cluster.md, docs/regions/federation.md and docs/install/growing.md.",
  );
  setAction<InitFlags>(init, state, async (invocation, { one }, flags) => {
    await (await import('../../programs/machines/index.ts')).init(invocation, one(0), flags);
  });
}

function addStatusVerb(cluster: Command, state: ProgramState): void {
  const status = cluster.command('status').description('Show the status of every member');
  addExamples(
    addOutputOption(status).option('--callers', 'show the heaviest callers of all members instead; only for administrators'),
    ['env-cli cluster status', 'env-cli cluster status -e 127.0.0.1:7372 -o json', 'env-cli cluster status --callers'],
    'Without --callers, the exit code is 6 if the cluster has no leader.',
  );
  setAction<{ callers?: true }>(
    status,
    state,
    async (invocation, _words, { callers }) =>
      callers ? (await import('./callers.ts')).callers(invocation) : (await import('./status.ts')).status(invocation),
    { paged: true },
  );
}

function addTransferLeaderVerb(cluster: Command, state: ProgramState): void {
  const transfer = cluster
    .command('transfer-leader')
    .argument('[member]', 'id of the new leader (default: the voter with the longest log)', memberIdArgument)
    .description('Transfer leadership to another member');
  addExamples(addOutputOption(transfer), ['env-cli cluster transfer-leader', 'env-cli cluster transfer-leader 2']);
  setAction(transfer, state, async (invocation, { optional }) => {
    const member = optional(0);
    await (await import('./transfer-leader.ts')).transferLeader(invocation, member === undefined ? null : Number(member));
  });
}

function addLevelVerb(cluster: Command, state: ProgramState): void {
  const level = cluster.command('level').description('Show the feature level and what prevents a higher one, or raise the level');
  addOutputOption(level)
    .addOption(
      new Option('--raise', 'raise the level now; afterwards no member can return to an earlier version').conflicts([
        'hold',
        'release',
      ]),
    )
    .addOption(new Option('--hold', 'prevent the cluster from raising the level automatically').conflicts('release'))
    .addOption(new Option('--release', 'allow the cluster to raise the level automatically again'));
  addExamples(level, ['env-cli cluster level', 'env-cli cluster level --hold', 'env-cli cluster level --raise']);
  setAction<{ raise?: true; hold?: true; release?: true }>(level, state, async (invocation, _words, { raise, hold, release }) => {
    const change = raise === true ? 'raise' : hold === true ? 'hold' : release === true ? 'release' : null;
    await (await import('./feature-level.ts')).level(invocation, change);
  });
}

function addAlarmsVerb(cluster: Command, state: ProgramState): void {
  const alarms = cluster.command('alarms').description('List the active alarms; clear an alarm when its cause is fixed');
  addOutputOption(alarms).addOption(
    new Option('--clear <alarm...>', 'clear an alarm: its kind, or kind:member').argParser(alarmArgument),
  );
  addExamples(alarms, ['env-cli cluster alarms', 'env-cli cluster alarms --clear state-rotten:3']);
  setAction<{ clear?: readonly AlarmArgument[] }>(alarms, state, async (invocation, _words, { clear = [] }) => {
    await (await import('./alarms.ts')).alarms(invocation, clear);
  });
}

function addQuotaVerb(cluster: Command, state: ProgramState): void {
  const quota = cluster
    .command('quota')
    .argument('[size]', 'maximum size of the replicated state, such as 512MiB or 12GiB', sizeArgument)
    .description('Show the size of the replicated state and its quota, or set the quota');
  addExamples(addOutputOption(quota), ['env-cli cluster quota', 'env-cli cluster quota 12GiB']);
  setAction(quota, state, async (invocation, { optional }) => {
    const bytes = optional(0);
    await (await import('./quota.ts')).quota(invocation, bytes === undefined ? null : Number(bytes));
  });
}

function addCompactVerb(cluster: Command, state: ProgramState): void {
  const compact = cluster
    .command('compact')
    .argument('[revision]', 'oldest revision that remains readable', requiredRevisionArgument)
    .option('--older-than <duration>', 'delete the changes of at least this age, such as 12h or 30d', durationArgument)
    .description('Delete the history of all namespaces before a revision, or by age');
  addExamples(addRequiredYesOption(addDryRunOption(addOutputOption(compact))), [
    'env-cli cluster compact 1000 --dry-run',
    'env-cli cluster compact --older-than 30d',
  ]);
  setAction<ConfirmFlags & { olderThan?: number }>(compact, state, async (invocation, { optional }, flags) => {
    const { olderThan } = flags;
    const revision = optional(0);
    if ((revision === undefined) === (olderThan === undefined)) compact.error('error: give either a revision or --older-than');
    const limit = olderThan === undefined ? { revision: Number(revision) } : { ageMs: Math.ceil(olderThan) };
    await (await import('./compact.ts')).compact(invocation, limit, flags);
  });
}
