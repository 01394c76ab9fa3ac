import { Argument, type Command } from 'commander';

import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { addValidityOption } from '../../arguments/validity-option.ts';
import { usageError } from '../../errors/cli-error.ts';
import { topics } from '../../help/topics.ts';
import { visibleVerbs } from '../../help/verb-groups.ts';
import { printData } from '../../output/io.ts';
import type { Flags } from '../../settings/settings.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import { softwareVersion } from '../../version.ts';
import { addAgentVerb } from '../agent/agent-command.ts';
import { shells, type Shell } from '../completion/shell-scripts.ts';
import { addConsoleVerb } from '../console/console-command.ts';
import { addDeployVerbs } from '../deploy/deploy-commands.ts';
import { addNotifyVerb } from '../notify/notify-command.ts';
import type { CertsFlags, MemberCertsFlags, UserCertsFlags } from './certs.ts';
import type { RegionCertsFlags } from './region-certs.ts';
import type { StartFlags } from './start.ts';

/** Registers the verbs for the program itself: its settings, certificates, trial cluster, version and help. */
export function addProgramVerbs(program: Command, state: ProgramState): void {
  addAgentVerb(program, state);
  addNotifyVerb(program, state);
  addConsoleVerb(program, state);
  addDeployVerbs(program, state);
  addContextVerbs(program, state);
  addCompletionVerb(program, state);
  addCertsVerb(program, state);
  addStartVerb(program, state);
  addTrialVerbs(program, state);

  const version = program.command('version').description('Show the version of this program');
  addExamples(addOutputOption(version), ['env-cli version']);
  setAction(version, state, async (invocation) => {
    const { printAsData } = await import('../../output/data-output.ts');
    const text = softwareVersion();
    if (!(await printAsData(invocation, { version: text }))) await printData(invocation.io, `env-cli ${text}\n`);
  });

  const help = program.command('help').description('Show the help of a verb or a topic');
  help.argument('[words...]', `a verb, or one of ${Object.keys(topics).join(', ')}`);
  addExamples(help, ['env-cli help', 'env-cli help mirror create', 'env-cli help exit-codes']);
  setAction(help, state, async (invocation, { many }) => {
    await printData(invocation.io, helpFor(program, many(0)));
  });
}

function helpFor(program: Command, words: readonly string[]): string {
  const topic = words.length === 1 && Object.hasOwn(topics, words[0]!) ? topics[words[0]!] : undefined;
  if (topic !== undefined) return topic.text(program);
  let command = program;
  for (const word of words) {
    const found = command.commands.find((each) => [each.name(), ...each.aliases()].includes(word));
    if (found === undefined) {
      const known = command === program ? [...Object.keys(topics), ...verbNames(command)] : verbNames(command);
      throw usageError(`there is no help for '${words.join(' ')}'. Choose one of: ${known.join(', ')}`);
    }
    command = found;
  }
  let text = '';
  // Only outputHelp() writes the examples and notes too.
  command.configureOutput({ writeOut: (part) => void (text += part) }).outputHelp();
  return text;
}

function verbNames(command: Command): readonly string[] {
  return visibleVerbs(command).map((each) => each.name());
}

function addContextVerbs(program: Command, state: ProgramState): void {
  const context = program.command('context').description('Save options for several clusters by name');

  const list = context.command('list').description('List the contexts');
  addExamples(addOutputOption(list), ['env-cli context list']);
  setAction(list, state, async (invocation) => (await import('./context.ts')).list(invocation), { paged: true });

  const use = context.command('use <name>').description('Select the default context');
  addExamples(use, ['env-cli context use prod'], 'To select a context for one call, use --context or ENV_CLI_CONTEXT.');
  setAction(use, state, async (invocation, { one }) => (await import('./context.ts')).use(invocation, one(0)));

  const set = context.command('set <name>').description('Create a context, or change its options');
  addExamples(
    set,
    [
      'env-cli context set prod --endpoint a:7371,b:7371 --namespace shop',
      'env-cli context set prod --timeout 30s',
      'env-cli context set dev --endpoint localhost:7371 --color never --no-pager',
    ],
    `Contexts are stored in env-cli/contexts.json below $XDG_CONFIG_HOME or ~/.config. Only you can read the file.
The first context that you create becomes the default. Paths of certificates and keys are stored as absolute paths.`,
  );
  setAction<Flags>(set, state, async (invocation, { one }, flags) =>
    (await import('./context.ts')).set(invocation, one(0), flags),
  );

  const show = context.command('show').description('Show the effective options and their sources');
  addExamples(addOutputOption(show), ['env-cli context show', 'env-cli context show --context prod']);
  setAction(show, state, async (invocation) => (await import('./context.ts')).show(invocation));

  const remove = context.command('delete <name>').description('Delete a context');
  addExamples(remove, ['env-cli context delete old']);
  setAction(remove, state, async (invocation, { one }) => (await import('./context.ts')).remove(invocation, one(0)));
}

function addCertsVerb(program: Command, state: ProgramState): void {
  const hostText = 'host names and IP addresses of the members, as clients use them';
  const certs = program.command('certs').description('Create certificates for a cluster');
  const create = certs
    .command('create')
    .description('Create a CA, and certificates for the members and one user; only you can read the keys');
  addValidityOption(create)
    .argument('[directory]', 'directory for the certificates', 'certs')
    .option('--members <numbers>', 'number of members, or their ids separated by commas (default: those in the directory, or 3)')
    .option('--host <names...>', `${hostText} (default: those of the old certificates, or localhost 127.0.0.1 ::1)`)
    .option(
      '--user <name>',
      'user name in the client certificate, shown in the history (default: admin, or none if there are other users)',
    )
    .option('--renew', 'replace existing certificates, with the same CA');
  addExamples(
    create,
    [
      'env-cli certs create',
      'env-cli certs create /etc/env-cli --host env.internal 10.0.0.7',
      'env-cli certs create certs --renew --user alice',
    ],
    `Copy new certificates to the machines. The systemd unit gives a member copies of its files
at each start, so use 'env-cli cluster renew FOLDER' for such members. A member that reads
the files directly loads them by itself. For a folder of 'cluster init', use 'env-cli cluster renew'.
See docs/security/encryption.md.`,
  );
  setAction<CertsFlags>(create, state, async (invocation, { one }, flags) =>
    (await import('./certs.ts')).create(invocation, one(0), flags),
  );

  const member = certs.command('member').description('Create certificates for further members, with the CA of certs create');
  addValidityOption(member)
    .argument('<ids...>', 'ids of the members')
    .option('--host <names...>', `${hostText} (default: those of the old certificates)`)
    .option('--directory <directory>', 'directory with the CA, and for the certificates', 'certs')
    .option('--renew', 'replace existing certificates');
  addExamples(member, ['env-cli certs member 4 --host env.internal 10.0.0.4', 'env-cli certs member 2 --renew']);
  setAction<MemberCertsFlags>(member, state, async (invocation, { many }, flags) =>
    (await import('./certs.ts')).createMembers(invocation, many(0), flags),
  );

  const user = certs.command('user').description('Create client certificates for users, with the CA of certs create');
  addValidityOption(user)
    .argument('<names...>', 'user names, as the history and grants name them')
    .option('--directory <directory>', 'directory with the CA, and for the certificates', 'certs')
    .option('--renew', 'replace existing certificates')
    .option('--start-now', 'start now, not an hour ago; necessary after an administrator blocked older certificates');
  addExamples(user, [
    'env-cli certs user bob carol',
    'env-cli certs user ci --for 90d --renew',
    'env-cli certs user bob --renew --start-now',
  ]);
  setAction<UserCertsFlags>(user, state, async (invocation, { many }, flags) =>
    (await import('./certs.ts')).createUsers(invocation, many(0), flags),
  );

  const region = certs.command('region').description('Create the certificate of a region, with a separate CA for the federation');
  addValidityOption(region)
    .argument('<name>', 'name of the region')
    .option('--jurisdiction <names...>', 'jurisdictions whose data the region may hold (default: those of the old certificate)')
    .option('--directory <directory>', 'directory for the CA and the certificates', 'certs')
    .option('--renew', 'replace an existing certificate');
  addExamples(region, [
    'env-cli certs region us --jurisdiction us',
    'env-cli certs region frankfurt --jurisdiction eu de',
    'env-cli certs region us --renew',
  ]);
  setAction<RegionCertsFlags>(region, state, async (invocation, { one }, flags) =>
    (await import('./region-certs.ts')).createRegion(invocation, one(0), flags),
  );
}

function addStartVerb(program: Command, state: ProgramState): void {
  const start = program.command('start').description('Start a trial cluster of three members on this machine');
  start
    .option('--data-dir <directory>', 'directory for the data of the members and the files of the mirror (default: .data)')
    .option('--api-port <port>', 'API port of the first member; the other members use the next ports (default: 7371)')
    .option('--peer-port <port>', 'the same for the traffic between members (default: 7381)')
    .option('--metrics-port <port>', 'the same for metrics (default: 9090)')
    .option('--http-port <port>', 'the same for the console (default: the first free ports from the API port plus 20)')
    .option('--example', 'load example environments once; existing ones stay as they are')
    .option('--clouds', 'add local imitations of three clouds, with a mirror to each; needs a clone, and keeps no data')
    .option('--log-level <level>', 'minimum severity of the log messages that are shown (default: warn)')
    .option('--regions <names>', 'start a federation instead; each region has the ports of the previous one plus 100')
    .option('--delay <duration>', 'with --regions: the time from one region to another, up to 500ms (default: 0ms)')
    .option('--members <number>', 'with --regions: members of each region, 1 or 3 (default: 1)')
    .option('--region-port <port>', 'with --regions: the first port for the traffic between regions (default: 7361)');
  addExamples(
    start,
    [
      'env-cli start',
      'env-cli start --example',
      'env-cli start --clouds',
      'env-cli start --data-dir /tmp/trial --api-port 8371',
      'env-cli start --regions eu,us,ap --delay 100ms',
    ],
    `Ctrl-C stops the cluster and keeps its data. In production, each machine runs one member with the program
env-cli-server. See docs/guide/one-server.md, or docs/guide/first-cluster.md for three machines.`,
  );
  setAction<StartFlags>(start, state, async (_at, _operands, flags) => (await import('./start.ts')).start(flags));
}

function addTrialVerbs(program: Command, state: ProgramState): void {
  const trial = program.command('trial').description('Cause faults in a trial with regions or clouds');
  const cut = trial.command('cut <region>').description('Cut a region off from the others, until a heal or a restart');
  const heal = trial.command('heal').description('End all cuts');
  const drift = trial.command('drift').description('Change a value in a store of start --clouds, and wait for its repair');
  drift.addArgument(new Argument('[mirror]', 'the mirror of the store (default: the first)').choices(['aws', 'azure', 'google']));
  for (const verb of [cut, heal, drift]) verb.option('--data-dir <directory>', 'directory of the running trial (default: .data)');
  addExamples(cut, ['env-cli trial cut ap']);
  addExamples(heal, ['env-cli trial heal']);
  addExamples(drift, ['env-cli trial drift', 'env-cli trial drift azure']);
  setAction<StartFlags>(drift, state, async (invocation, { optional }, flags) =>
    (await import('./start.ts')).drift(invocation, optional(0), flags),
  );
  setAction<StartFlags>(cut, state, async (invocation, { one }, flags) =>
    (await import('./start.ts')).control(invocation, one(0), flags),
  );
  setAction<StartFlags>(heal, state, async (invocation, _operands, flags) =>
    (await import('./start.ts')).control(invocation, null, flags),
  );
}

function addCompletionVerb(program: Command, state: ProgramState): void {
  const completion = program.command('completion').description('Print the completion script for a shell');
  completion.addArgument(new Argument('<shell>', 'name of the shell').choices(shells));
  addExamples(
    completion,
    ['source <(env-cli completion bash)', 'source <(env-cli completion zsh)', 'env-cli completion fish | source'],
    'The names of environments, variables and mirrors come from the cluster. Completion waits for them for 1 second, or for\nthe time in ENV_CLI_COMPLETION_TIMEOUT, such as 3s.',
  );
  setAction(completion, state, async (invocation, { one }) =>
    (await import('../completion/completion.ts')).script(invocation, one(0) as Shell),
  );

  const complete = program.command('__complete', { hidden: true }).argument('[words...]');
  setAction(complete, state, async (invocation, { many }) => {
    await (await import('../completion/completion.ts')).complete(invocation, program, many(0));
  });
}
