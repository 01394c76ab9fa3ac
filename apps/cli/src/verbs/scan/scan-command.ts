import { type Command, Option } from 'commander';

import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import type { ScanFlags } from '../../programs/scan/index.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';

const modes = ['staged', 'history', 'hook', 'installHook', 'uninstallHook'];

/** An option for the hook, which prints only text. */
function modeOption(flag: string, description: string): Option {
  const option = new Option(flag, description);
  return option.conflicts([...modes.filter((mode) => mode !== option.attributeName()), 'output']);
}

export function addScanVerb(program: Command, state: ProgramState): void {
  const scan = program
    .command('scan [environments] [paths...]')
    .description('Search files, commits or standard input for present and earlier secrets')
    .option('--staged', 'search the files that the next commit adds or changes')
    .addOption(new Option('--history', 'search all commits of the repository, with their messages').conflicts('staged'))
    .addOption(modeOption('--install-hook', 'let Git run --hook before each commit, and check that it does'))
    .addOption(modeOption('--uninstall-hook', 'remove what --install-hook has added'))
    .addOption(modeOption('--hook', 'like --staged, for the secrets that you may reveal and for well-known forms of credentials'))
    .addOption(new Option('--skip-ignored', 'leave out the files that Git ignores').conflicts([...modes, 'includeIgnored']))
    // It is the default now. Scripts for 0.8.0 have it.
    .addOption(new Option('--include-ignored').hideHelp())
    .option(
      '--allow <variables>',
      'accept the values of ENVIRONMENT:NAME, or only those of ENVIRONMENT:NAME:earlier; separated by commas',
      (list) => list.split(','),
    )
    .option(
      '--allow-unopened <patterns>',
      'accept that files with these names stay unopened; * matches any text; separated by commas',
      (list) => list.split(','),
    );
  addExamples(
    addOutputOption(scan, 'text', 'sarif'),
    ['env-cli scan shop/ .', 'env-cli scan shop/prod,shop/dev --staged', 'env-cli scan shop/ --history -o sarif'],
    'It needs the right reveal. Only the hook can omit the environments. Without a path, or with -, it reads standard input. A finding has the exit code 7. See docs/security/scan.md.',
  );
  setAction<ScanFlags>(scan, state, async (invocation, { optional, many }, flags) =>
    (await import('../../programs/scan/index.ts')).scan(invocation, optional(0), many(1), flags),
  );
}
