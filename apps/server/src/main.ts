import './base/thread-pool.ts';
import { readFileSync, statSync } from 'node:fs';

import { probeAddresses } from './base/addresses.ts';
import { type Log, makeLog } from './base/observability/log.ts';
import { exitCodes, type ExitReason, StartRefused } from './base/options/exit-codes.ts';
import { helpText, printedConfig } from './base/options/manual.ts';
import { derivedOrigin, type Options, readOptions } from './base/options/read.ts';
import { repeatedListWarnings } from './base/options/repeated-lists.ts';
import { logMissingSettings, restartWithMemberSettings, setEngineFlags } from './base/process-settings.ts';
import { softwareVersion } from './base/version.ts';
import { framesOf } from './calls/errors/faults.ts';
import { checkOptions } from './lifecycle/check-options.ts';
import { refuseOpenBootstrap } from './lifecycle/open-access.ts';
import {
  readRecoverArgs,
  readRepairArgs,
  readRestoreArgs,
  readAccessArgs,
  readInviteArgs,
  accessCommand,
  inviteCommand,
  keyCommand,
  recoverCommand,
  repairCommand,
  restoreCommand,
} from './subcommands/subcommand-args.ts';
import { showDuration } from './base/options/kinds.ts';

/** Time for the last output before the process ends. */
const exitDelayMs = 200;

function reportRefusal(reason: ExitReason, message: string): void {
  process.stderr.write(`env-cli-server: ${message}\n`);
  process.exitCode = exitCodes[reason].code;
}

/** `beforeRun` can replace the program, which then reads the options again. The warnings therefore come after it. */
function optionsOf(args: readonly string[], beforeRun?: (values: Options['values']) => void): Options | null {
  try {
    let hasReadPipe = false;
    const readFile = (path: string): string => {
      hasReadPipe ||= !statSync(path).isFile();
      return readFileSync(path, 'utf8');
    };
    const options = readOptions({ args, env: process.env, readFile });
    if (options.action === 'run' && !hasReadPipe) beforeRun?.(options.values);
    for (const warning of repeatedListWarnings(process.argv)) process.stderr.write(`env-cli-server: ${warning}\n`);
    return options;
  } catch (error) {
    if (!(error instanceof StartRefused)) throw error;
    reportRefusal(error.reason, error.message);
    return null;
  }
}

/** Returns whether `work` succeeded. Prints a refusal and sets the exit code. */
async function isAccepted(work: () => Promise<void> | void): Promise<boolean> {
  try {
    await work();
    return true;
  } catch (error) {
    if (!(error instanceof StartRefused)) throw error;
    reportRefusal(error.reason, error.message);
    return false;
  }
}

async function checkConfig({ values }: Options): Promise<void> {
  // The addresses are not probed: a member with the same options may be running.
  const accepted = await isAccepted(async () => {
    await checkOptions(values);
    refuseOpenBootstrap(values);
  });
  if (accepted) process.stdout.write('The configuration is accepted.\n');
}

async function run({ values, origins }: Options): Promise<void> {
  const accepted = await isAccepted(async () => {
    await checkOptions(values);
    await probeAddresses(values);
  });
  if (!accepted) return undefined;
  const format = values['observability.log_format'];
  const log = makeLog({
    level: values['observability.log_level'],
    format: format === 'auto' ? (process.stdout.isTTY ? 'text' : 'json') : format,
    memberId: values['server.member_id'],
    write: (line) => process.stdout.write(line),
  });
  if (origins['distributed.election_ticks'] === derivedOrigin) {
    const ticks = values['distributed.election_ticks'];
    const timeout = showDuration(ticks * values['distributed.heartbeat_interval']);
    log.info(`the election timeout is ${timeout}: distributed.election_ticks is ${ticks}, ${derivedOrigin}`);
  }
  // Loaded late, so that help and refusals appear without delay.
  const { MemberServer } = await import('./lifecycle/member-server.ts');
  // Not earlier, because V8 does not use the compiled code of Node.js after a change of its flags.
  setEngineFlags();
  logMissingSettings(log, process);
  const server = new MemberServer(values, log);
  const stopSignal = waitForStopSignal(log);
  process.on('SIGHUP', () => server.reloadCertificates());
  process.on('uncaughtException', (error) => exitWith(log, 'failed', `uncaught exception: ${error.name}\n${framesOf(error)}`));

  const starting = server.start();
  try {
    await Promise.race([starting, stopSignal, server.failed]);
  } catch (error) {
    return exitWith(log, error instanceof StartRefused ? error.reason : 'failed', messageOf(error), error);
  }
  // A parent process can wait for this message.
  void server.ready.then(() => process.connected && process.send?.({ kind: 'ready' }));
  try {
    await Promise.race([stopSignal, server.failed]);
  } catch (error) {
    return exitWith(log, error instanceof StartRefused ? error.reason : 'failed', messageOf(error), error);
  }
  log.info('the member stops');
  // The error of an interrupted start is not reported.
  starting.catch(() => undefined);
  try {
    await server.stop();
  } catch (error) {
    const next = 'No acknowledged write is lost: the next start loads the previous checkpoint and replays the log';
    return exitWith(log, 'failed', `the member did not stop gracefully: ${messageOf(error)}. ${next}`, error);
  }
  log.info('the member has stopped');
  return exitWith(log, 'stopped', null);
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Resolves at the first stop signal, or when the parent process asks or disconnects. A second signal ends the process at once. */
function waitForStopSignal(log: Log): Promise<void> {
  return new Promise((resolve) => {
    let isStopping = false;
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      process.on(signal, () => {
        if (isStopping) process.exit(exitCodes.failed.code);
        isStopping = true;
        log.info({ signal }, 'received a stop signal');
        resolve();
      });
    }
    if (process.send === undefined) return;
    if (!process.connected) resolve();
    process.once('disconnect', () => resolve());
    process.on('message', (message) => message === 'stop' && resolve());
  });
}

/** Ends the process. A failure is the last line of the log. */
function exitWith(log: Log, reason: ExitReason, message: string | null, cause?: unknown): void {
  if (message !== null) {
    // The Kubernetes operator reads this field.
    const facts = (cause as { readonly code?: unknown } | undefined)?.code === 'disk-full' ? { code: 'disk-full' } : {};
    if (reason === 'failed') log.fatal(facts, message);
    else process.stderr.write(`env-cli-server: ${message}\n`);
  }
  const { code } = exitCodes[reason];
  process.exitCode = code;
  // On Windows, a killed process has the same exit code as a failed member.
  if (process.platform === 'win32') process.send?.({ kind: 'ending' }, () => undefined);
  // Open threads and streams must not keep the process alive.
  setTimeout(() => process.exit(code), exitDelayMs);
}

async function restore(args: readonly string[]): Promise<void> {
  await isAccepted(async () => {
    const { from, fromDataDir, key, rest, ...stated } = readRestoreArgs(args);
    const given = optionsOf(rest);
    if (given === null) return;
    if (given.action !== 'run') return runAction(given);
    if ((from === null) === (fromDataDir === null))
      throw new StartRefused(
        'options',
        'restore needs --from FILE, a file that env-cli backup created, or else --from-data-dir DIR',
      );
    const { runRestore, runRestoreOfDirectory } = await import('./subcommands/restore/restore-program.ts');
    const { readSavedKey } = await import('./subcommands/restore/saved-key.ts');
    const choices = { ...stated, savedKey: await readSavedKey(key, given.values) };
    if (from !== null) await runRestore(from, given.values, process.stdout, choices);
    else await runRestoreOfDirectory(fromDataDir!, given.values, process.stdout, choices);
  });
}

/** Only `env-cli backup drill` runs this subcommand, and reads its output. */
async function drill([from = '', ...flags]: readonly string[]): Promise<void> {
  await isAccepted(async () => {
    const given = optionsOf(flags);
    if (given === null) return;
    const { runDrill } = await import('./subcommands/restore/drill-program.ts');
    process.stdout.write(JSON.stringify(await runDrill(from, given.values)));
  });
}

async function recover(args: readonly string[]): Promise<void> {
  await isAccepted(async () => {
    const { dataDir, to, rest } = readRecoverArgs(args);
    const given = optionsOf(rest);
    if (given === null) return;
    if (given.action !== 'run') return runAction(given);
    if (dataDir === null || to === null) {
      const what = 'recover needs --from-data-dir DIR, the data directory of a stopped member, and --to FILE, a new file';
      throw new StartRefused('options', what);
    }
    const { runRecover } = await import('./subcommands/restore/recover-program.ts');
    await runRecover(dataDir, to, given.values, process.stdout);
  });
}

async function repair(args: readonly string[]): Promise<void> {
  await isAccepted(async () => {
    const { force, rest } = readRepairArgs(args);
    const given = optionsOf(rest);
    if (given === null) return;
    if (given.action !== 'run') return runAction(given);
    await checkOptions(given.values);
    const { runRepair } = await import('./subcommands/repair/repair-program.ts');
    await runRepair(force, given.values, process.stdout);
  });
}

async function emergencyAccess(args: readonly string[]): Promise<void> {
  await isAccepted(async () => {
    const { words, forText, rest } = readAccessArgs(args);
    const given = optionsOf(rest);
    if (given === null) return;
    if (given.action !== 'run') return runAction(given);
    const { runEmergencyAccess } = await import('./subcommands/emergency-program.ts');
    process.stdout.write(await runEmergencyAccess({ words, forText, dataDir: given.values['server.data_dir'] }));
  });
}

async function invite(args: readonly string[]): Promise<void> {
  await isAccepted(async () => {
    const { rest, ...invitation } = readInviteArgs(args);
    if (invitation.name === '' && !rest.includes('--help'))
      throw new StartRefused(
        'options',
        'the name of the person must come first: env-cli-server invite NAME --admin --data-dir DIR',
      );
    const given = optionsOf(rest);
    if (given === null) return;
    if (given.action !== 'run') return runAction(given);
    const { runInvitation } = await import('./subcommands/emergency-program.ts');
    const { url, notes } = await runInvitation(invitation, given.values['server.data_dir']);
    process.stdout.write(`${url}\n`);
    process.stderr.write(notes.map((note) => `${note}\n`).join(''));
  });
}

async function printKey(args: readonly string[]): Promise<void> {
  await isAccepted(async () => {
    const given = optionsOf(args);
    if (given === null) return;
    if (given.action !== 'run') return runAction(given);
    const { runKeyExport } = await import('./subcommands/emergency-program.ts');
    await runKeyExport(given.values['server.data_dir'], process.stdout);
    process.stderr.write('Keep this key on another machine, such as in a password manager, and apart from the backups.\n');
  });
}

async function runAction(options: Options | null): Promise<void> {
  switch (options?.action) {
    case 'help':
      process.stdout.write(helpText());
      break;
    case 'version':
      process.stdout.write(`env-cli-server ${softwareVersion}\n`);
      break;
    case 'print-config':
      process.stdout.write(printedConfig(options));
      break;
    case 'check-config':
      await checkConfig(options);
      break;
    case 'run':
      await run(options);
      break;
    case undefined:
      break;
  }
}

const [subcommand, ...subcommandArgs] = process.argv.slice(2);
// A reader such as `head` can end first. A subcommand must still finish its work.
if (subcommand?.startsWith('-') === false || subcommand === '--help' || process.argv.includes('--print-config'))
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
  });
if (subcommand === restoreCommand) await restore(subcommandArgs);
else if (subcommand === 'internal-drill') await drill(subcommandArgs);
else if (subcommand === recoverCommand) await recover(subcommandArgs);
else if (subcommand === repairCommand) await repair(subcommandArgs);
else if (subcommand === accessCommand) await emergencyAccess(subcommandArgs);
else if (subcommand === inviteCommand) await invite(subcommandArgs);
else if (subcommand === keyCommand) await printKey(subcommandArgs);
else await runAction(optionsOf(process.argv.slice(2), restartWithMemberSettings));
