import type { Command } from 'commander';

import { portArgument } from '../../arguments/argument-parsers.ts';
import { addExamples } from '../../arguments/command-options.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';

export function addConsoleVerb(program: Command, state: ProgramState): void {
  const command = program
    .command('console')
    .description('Serve the web console on this machine, with your identity')
    .option('--port <port>', 'port on 127.0.0.1 (default: a free port)', portArgument);
  addExamples(
    command,
    ['env-cli console', 'env-cli console --context prod --port 7390'],
    'It needs only the gRPC port of the cluster. Each link that it prints works once. Ctrl-C ends the access.',
  );
  setAction<{ readonly port?: number }>(command, state, async (invocation, _operands, { port = 0 }) =>
    (await import('./console.ts')).serveConsole(invocation, port),
  );
}
