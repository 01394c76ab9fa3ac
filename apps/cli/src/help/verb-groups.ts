import type { Command } from 'commander';

/** The verbs for one kind of work. */
export interface VerbGroup {
  readonly title: string;
  readonly verbs: readonly Command[];
}

/** The order of the help and of docs/reference/cli.md. Each verb of the top level is in one group. */
const namesByTitle: Readonly<Record<string, readonly string[]>> = {
  Read: ['list', 'get', 'history', 'diff', 'compare', 'explain', 'uses', 'instances', 'check', 'watch'],
  Change: [
    'create',
    'set',
    'unset',
    'edit',
    'import',
    'rollback',
    'undo',
    'mark',
    'copy',
    'promote',
    'rename',
    'move',
    'delete',
    'undelete',
  ],
  'Replace secrets': ['scan', 'rotate', 'redact'],
  Review: ['request', 'protect', 'unprotect', 'channel', 'notify'],
  Run: ['run', 'export', 'setup', 'agent'],
  Organise: ['link', 'schema', 'apply', 'seal', 'mirror', 'cloud', 'server-secret'],
  Connect: ['join', 'login', 'logout', 'context', 'who-am-i', 'can-i', 'console'],
  'Control access': ['access', 'invite', 'people', 'group', 'token', 'issuer', 'audit'],
  Operate: ['doctor', 'cluster', 'member', 'backup', 'certs', 'deploy'],
  'Span regions': ['region', 'placement', 'conflicts'],
  'Try and learn': ['start', 'trial', 'completion', 'version', 'help'],
};

export function verbGroupsOf(program: Command): readonly VerbGroup[] {
  return Object.entries(namesByTitle).map(([title, names]) => ({
    title,
    verbs: names.flatMap((name) => program.commands.filter((verb) => verb.name() === name)),
  }));
}

/** The verbs below a command, without internal ones. */
export function visibleVerbs(command: Command): readonly Command[] {
  return command
    .createHelp()
    .visibleCommands(command)
    .filter((verb) => command.commands.includes(verb));
}

/** The words of a verb, without the name of the program: `member add`. */
export function wordsOf(verb: Command): string {
  return verb.parent?.parent ? `${wordsOf(verb.parent)} ${verb.name()}` : verb.name();
}
