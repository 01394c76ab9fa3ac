import { type Command, Option } from 'commander';

import { percentArgument, repeatedArgument } from '../../arguments/argument-parsers.ts';
import { addExamples, addOutputOption, addWaitOption } from '../../arguments/command-options.ts';
import { type ApplyFlags, loadApply, loadSeal, type SealFlags } from '../../programs/manifests/index.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';

/** The option of `apply` and `diff` that names manifests. */
export function fileOption(): Option {
  return new Option('-f, --file <path>', 'manifests: a file, a directory, or - for standard input; repeatable').argParser(
    repeatedArgument,
  );
}

export function addApplyVerb(program: Command, state: ProgramState): void {
  const apply = program.command('apply').description('Create and change environments, schemas and mirrors from manifests');
  addOutputOption(addWaitOption(apply))
    .addOption(fileOption().makeOptionMandatory())
    .option('--dry-run', 'only show the plan, its effect on dependents, and a refusal')
    .option('--set <name>', 'mark the environments as parts of this set')
    .option('--prune', 'delete the environments, variables and link grants of the set that the files lack')
    .option('--delete-brake <percent>', 'maximum share of the set that --prune deletes (default: 50)', percentArgument)
    .option('--allow-empty', 'let empty values and placeholders replace secrets')
    .option('--split', 'use several writes if the changes do not fit into one')
    .option('--reason <text>', 'reason for the change, shown in the history');
  addExamples(
    apply,
    [
      'env-cli apply -f environments/ --dry-run',
      'env-cli apply -f environments/ --set shop --prune',
      'sops -d payments.yaml | env-cli apply -f -',
    ],
    `All environments change in one revision, and only if no other client changed them since the plan.
Schemas are written before them, and mirrors after them. A plan shows no values.
'env-cli export --manifest' prints a manifest.`,
  );
  setAction<ApplyFlags>(apply, state, async (invocation, _operands, flags) => (await loadApply()).apply(invocation, flags));
}

export function addSealVerb(program: Command, state: ProgramState): void {
  // The verb counts its arguments itself, because the message of commander would quote a surplus one.
  const seal = program
    .command('seal [environment] [name...]')
    .usage('[options] <environment> <name> | --print-key')
    .description('Encrypt a secret for a manifest, so that only the cluster can open it');
  addOutputOption(seal, 'text')
    .option('--from-file <file>', 'read the value from a file (default: standard input or a prompt)')
    .option('--public-key <file>', 'use a saved public key, without a connection')
    .addOption(new Option('--print-key', 'print the public key of the cluster').conflicts(['fromFile', 'publicKey']))
    .addOption(new Option('--first-key', 'use the first key of the cluster, which all backups contain').conflicts('publicKey'));
  addExamples(
    seal,
    [
      'env-cli seal payments/prod STRIPE_KEY       # asks for the value',
      'env-cli seal --print-key > cluster.pub',
      'env-cli seal payments/prod TLS_KEY --from-file key.pem --public-key cluster.pub',
    ],
    'The result opens only for this cluster, namespace, environment and variable.',
  );
  setAction<SealFlags>(seal, state, async (invocation, _operands, flags) => {
    const { printKey, sealValue } = await loadSeal();
    await (flags.printKey === true ? printKey : sealValue)(invocation, seal.args, flags);
  });
}
