import { type Command, Option } from 'commander';

import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { addValidityOption } from '../../arguments/validity-option.ts';
import { usageError } from '../../errors/cli-error.ts';
import type { JobFlags, RenewFlags } from '../../programs/machines/index.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import { addJobOptions } from './job-options.ts';

/** Registers the verbs for the keys that encrypt secrets, and for certificates. */
export function addKeyVerbs(cluster: Command, state: ProgramState): void {
  const keys = cluster
    .command('keys')
    .description('List the keys that encrypt secrets, and change the holders of the master key');
  const list = keys
    .command('list', { isDefault: true })
    .description('List the keys that encrypt secrets; the keys themselves are never shown');
  addExamples(addOutputOption(list), ['env-cli cluster keys', 'env-cli cluster keys list -o json']);
  setAction(list, state, async (invocation) => (await import('./encryption-keys.ts')).keys(invocation));

  const add = keys
    .command('add <holder>')
    .description('Encrypt the master key for a further key service, or for a new recovery key, which is printed once');
  addExamples(
    add,
    [
      'env-cli cluster keys add aws:arn:aws:kms:eu-west-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab',
      'env-cli cluster keys add recovery:safe',
    ],
    'Print the recovery key, and keep it in a safe. The cluster does not know it. It is valid if the exit code is 0.',
  );
  setAction(add, state, async (invocation, { one }) => (await import('./key-holders.ts')).addHolder(invocation, one(0)));

  const remove = keys
    .command('remove <holder>')
    .description('Remove a key service or a recovery key, and create a master key that it does not have');
  remove.option('--force', 'remove it even if members can use none of the other key services; they cannot start until they can');
  addExamples(remove, ['env-cli cluster keys remove recovery:safe']);
  setAction<{ force?: boolean }>(remove, state, async (invocation, { one }, { force = false }) => {
    await (await import('./key-holders.ts')).removeHolder(invocation, one(0), force);
  });

  const dataKey = cluster
    .command('rotate-data-key')
    .description('Create a new data key for secrets, and encrypt the existing secrets again with it');
  addExamples(addOutputOption(dataKey), ['env-cli cluster rotate-data-key']);
  setAction(dataKey, state, async (invocation) => (await import('./encryption-keys.ts')).rotateDataKey(invocation));

  addMasterKeyVerb(cluster, state);
  addRenewVerb(cluster, state);
}

function addMasterKeyVerb(cluster: Command, state: ProgramState): void {
  const masterKey = cluster
    .command('rotate-master-key')
    .argument('[folder]', 'the folder of `cluster init`: create the key there, and send it to the machines')
    .description('Encrypt all data keys with a new master key');
  addOutputOption(masterKey)
    .option('--to <holder...>', 'key services that hold the new master key, or `file` for the last key of the master key file')
    .option('--force', 'rotate even if other members cannot use the new master key; they cannot start until they can');
  const plainOptions = [...masterKey.options];
  const jobOptions = addJobOptions(masterKey).options.slice(plainOptions.length);
  addExamples(
    masterKey,
    [
      'env-cli cluster rotate-master-key prod',
      'env-cli cluster rotate-master-key',
      'env-cli cluster rotate-master-key --to aws:arn:aws:kms:eu-west-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab',
      'env-cli cluster rotate-master-key --to file',
    ],
    'Without a folder, the cluster creates a key for its key services, or takes the last key of the master key file.',
  );
  setAction<JobFlags & { force?: boolean; to?: readonly string[] }>(masterKey, state, async (invocation, { optional }, flags) => {
    const folder = optional(0);
    const misplaced = (folder === undefined ? jobOptions : plainOptions).find(
      (option) => masterKey.getOptionValueSource(option.attributeName()) === 'cli',
    );
    if (misplaced !== undefined)
      throw usageError(`${misplaced.long} works only ${folder === undefined ? 'with' : 'without'} the folder of the cluster`);
    const { force = false, to = [] } = flags;
    if (folder === undefined) await (await import('./encryption-keys.ts')).rotateMasterKey(invocation, { force, to });
    else await (await import('../../programs/machines/index.ts')).rotateWithFolder(invocation, folder, flags);
  });
}

function addRenewVerb(cluster: Command, state: ProgramState): void {
  const renew = cluster
    .command('renew')
    .description('Renew the certificates of the members, the region and the administrator, or replace the CA')
    .argument('<folder>', 'the folder of `cluster init`')
    .option('--new-ca', 'create a new CA, and trust it beside the old one')
    .addOption(new Option('--retire-old-ca', 'use only the new CA, after all clients have it').conflicts('newCa'))
    .option('--federation <folder>', 'folder of the cluster that has the key of the CA of regions (default: this one)');
  addExamples(
    addJobOptions(addValidityOption(renew)),
    ['env-cli cluster renew prod', 'env-cli cluster renew prod --new-ca', 'env-cli cluster renew prod --retire-old-ca'],
    'It also works after the certificates have expired. See docs/security/encryption.md.',
  );
  setAction<RenewFlags>(renew, state, async (invocation, { one }, flags) => {
    await (await import('../../programs/machines/index.ts')).renew(invocation, one(0), flags);
  });
}
