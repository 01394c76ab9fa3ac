import type { Command } from 'commander';

import { addDryRunOption, addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import type { DrillFlags } from './drill.ts';

/** Registers `env-cli backup drill`. */
export function addDrillVerb(backup: Command, state: ProgramState): void {
  const drill = backup
    .command('drill')
    .description('Restore the newest backup into a temporary folder, and decrypt all its secrets')
    .argument('[folder]', "folder of 'env-cli cluster init', with the URL of the backups, credentials and keys")
    .option('--from <source>', 'a backup, or a URL or directory with backups (default: backup.url)')
    .option('--master-key-file <file>', 'file with the master key of the backup')
    .option('--master-key-command <command>', 'key command of the members')
    .option('--master-key-kms <keys>', 'key services that hold the master key')
    .option('--recovery-key-file <file>', 'recovery key that holds the master key')
    .option('--region <name>', 'region of the backup')
    .option('--region-ca <file>', 'CA of the federation')
    .option('--region-cert <file>', 'certificate of the region')
    .option('--region-key <file>', 'key of that certificate');
  addExamples(
    addDryRunOption(addOutputOption(drill)),
    ['env-cli backup drill prod', 'env-cli backup drill --from s3://acme-backups/prod --master-key-file master.key'],
    'The drill calls no member, mirror target or region. The exit code is 0 only if all secrets were decrypted.',
  );
  setAction<DrillFlags>(drill, state, async (invocation, { optional }, flags) => {
    await (await import('./drill.ts')).drill(invocation, optional(0), flags);
  });
}
