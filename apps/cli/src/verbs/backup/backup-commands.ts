import type { Command } from 'commander';

import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import type { BackupFlags } from './backup.ts';
import { addDrillVerb } from './drill-command.ts';
import type { VerifyFlags } from './verify.ts';

/** Registers `env-cli backup` and its verbs. */
export function addBackupVerbs(program: Command, state: ProgramState): void {
  const backup = program.command('backup').argument('[file]', "file to write, or '-' for standard output");
  backup.description('Write the whole state of the cluster, with its history, to a file or to its object store');
  backup.option('--now', 'instead of a file: let the leader store a backup in backup.url and backup.directory');
  backup.option('--overrule', 'with --now: keep the present state although a backup has a newer one, and let mirrors deliver it');
  setBackupAction(backup, state);

  const list = backup.command('list <location>').description('List the scheduled backups in a directory or an object store');
  list.option('--hidden', 'list the deleted backups that a bucket of S3 keeps behind delete markers');
  addExamples(
    addOutputOption(list),
    ['env-cli backup list s3://acme-backups/prod', 'env-cli backup list /srv/backups'],
    "The folder of 'cluster init' stands for its backup.url and credentials.",
  );
  setAction<{ readonly hidden?: boolean }>(list, state, async (invocation, { one }, { hidden = false }) => {
    await (await import('./list.ts')).list(invocation, one(0), hidden ? 'hidden' : 'visible');
  });

  const verify = backup.command('verify <file>').description('Check a backup, and show its properties and its master key');
  verify.option('--master-key-file <file>', 'also decrypt the secrets with a master key in this file');
  addExamples(
    addOutputOption(verify),
    [
      'env-cli backup verify monday.backup',
      'env-cli backup verify monday.backup --master-key-file master.key',
      'env-cli backup verify s3://acme-backups/prod',
    ],
    'The file can also be the URL of an object. A directory or the URL of a prefix selects its newest backup.',
  );
  setAction<VerifyFlags>(verify, state, async (invocation, { one }, flags) => {
    await (await import('./verify.ts')).verify(invocation, one(0), flags);
  });
  addDrillVerb(backup, state);
}

function setBackupAction(command: Command, state: ProgramState): void {
  addOutputOption(command).option('--force', 'replace the file if it exists');
  const notes =
    "The file contains secrets in the same form as the cluster stores them. 'env-cli-server restore' creates the members of a\nnew cluster from it.";
  addExamples(
    command,
    ['env-cli backup monday.backup', 'env-cli backup --now', 'env-cli backup - | gzip > monday.backup.gz'],
    notes,
  );
  setAction<BackupFlags>(command, state, async (invocation, { optional }, flags) => {
    await (await import('./backup.ts')).backup(invocation, optional(0), flags);
  });
}
