import { type Command, Option } from 'commander';

import { durationArgument, filledNamesArgument, repeatedArgument } from '../../arguments/argument-parsers.ts';
import { addExamples } from '../../arguments/command-options.ts';
import { addCacheOptions } from '../../consuming/cache-options.ts';
import { addCodeVariableOptions } from '../../consuming/code-variable-options.ts';
import type { AgentFlags } from '../../programs/agent/index.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';

export function addAgentVerb(program: Command, state: ProgramState): void {
  const agent = program
    .command('agent <environments...>')
    .description('Serve environments to local programs, by HTTP and in files')
    .option('--listen <address>', 'address for HTTP (default: 127.0.0.1:7370; with files, only if you choose a password or none)')
    .option('--no-listen', 'write only files')
    .addOption(
      new Option('--consistency <level>', 'eventual starts from the copy in this region without asking its home')
        .choices(['strong', 'eventual'])
        .default('strong'),
    )
    .option('--password-file <file>', 'password that requests must send')
    .addOption(
      new Option('--no-password', 'let every local program read the secrets at a loopback address').conflicts('passwordFile'),
    )
    .option('--listen-cert <file>', 'certificate (PEM) of --listen; turns on HTTPS')
    .option('--listen-key <file>', 'private key (PEM) of --listen-cert')
    .addOption(new Option('--insecure', 'serve other machines without TLS, in an encrypted network').conflicts('listenCert'))
    .option('--probe-listen <address>', 'second address, which serves only /readyz and /livez')
    .option('--file <file>', 'keep a file up to date: [ENVIRONMENT=][FORMAT:]PATH; can be repeated', repeatedArgument)
    .option('--variable-file <file>', 'keep one value in a file: [ENVIRONMENT=]NAME:PATH; can be repeated', repeatedArgument)
    .option('--decode <names>', 'with --variable-file: decode these base64 values, for binary files: A,B', filledNamesArgument)
    .option(
      '--template <files>',
      'keep a copy of a file with ${NAME} replaced: [ENVIRONMENT=]TEMPLATE:PATH; can be repeated',
      repeatedArgument,
    )
    .option('--file-mode <mode>', 'permissions of the files (default: 0600)')
    .option(
      '--file-owner <user:group>',
      'owner and group of the files, as names or numbers (default: those of the previous file)',
    )
    .addOption(
      new Option('--reload-command <command>', 'run this shell command after files have changed').conflicts('reloadPidFile'),
    )
    .option('--reload-timeout <duration>', 'time limit of --reload-command (default: 30s)', durationArgument)
    .option('--reload-pid-file <file>', 'signal the process of this file after files have changed')
    .option('--reload-signal <name>', 'signal for --reload-pid-file (default: HUP)')
    .addOption(new Option('--once', 'write the files and exit').conflicts(['passwordFile', 'password', 'probeListen']));
  addCodeVariableOptions(addCacheOptions(agent));
  addExamples(
    agent,
    [
      'env-cli agent payments/prod --password-file password',
      'env-cli agent shops/berlin/ shops/all/ --region-contexts eu,us --password-file password',
      'env-cli agent payments/prod --file payments.env --cache-dir cache --cache-key-file cache.key',
      'env-cli agent payments/prod --once --file /run/payments/config.json',
      'env-cli agent payments/prod --once --file systemd:/run/payments/env',
      'env-cli agent shop/web shop/db --file shop/db=env-file:/run/shop/db',
      'env-cli agent shop/web --variable-file TLS_KEY:/run/shop/key.pem --reload-pid-file /run/nginx.pid',
      "env-cli agent shop/web --template shop.conf.in:/run/shop/shop.conf --reload-command 'systemctl reload shop'",
    ],
    `A name that ends with / is a prefix: the agent serves all its environments.
Responses and files contain secrets. The formats are those of 'env-cli export'. To read the values:
sed 's/^/X-Env-Cli-Agent: /' password | curl -H @- http://127.0.0.1:7370/v1/environments/payments/prod`,
  );
  setAction<AgentFlags>(agent, state, async (invocation, { many }, flags) => {
    await (await import('../../programs/agent/index.ts')).agent(invocation, many(0), flags);
  });
}
