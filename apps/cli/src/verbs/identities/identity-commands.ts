import { InvalidArgumentError, Option, type Command } from 'commander';

import { durationArgument, portArgument, repeatedArgument } from '../../arguments/argument-parsers.ts';
import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { usageError } from '../../errors/cli-error.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import { addRevocationOptions } from '../people/revocation-options.ts';
import type { InvitePersonFlags } from './invite-person.ts';
import { addGroupVerbs } from '../people/group-commands.ts';
import { addPeopleVerbs } from '../people/people-commands.ts';
import type { IssuerFlags } from './issuer.ts';
import type { JoinFlags } from './join.ts';
import type { LoginFlags } from './login.ts';
import type { InviteFlags } from './invite.ts';
import type { NewTokenFlags } from './new-token.ts';
import type { TokenFlags } from './token.ts';

const presets = ['kubernetes', 'github', 'gitlab', 'aws', 'azure', 'gcp'] as const;

/** `CLAIM=VALUE[,VALUE]`. */
function claimArgument(text: string, before: IssuerFlags['require'] = []): IssuerFlags['require'] {
  const equals = text.indexOf('=');
  if (equals < 1) throw new InvalidArgumentError('Write a claim as CLAIM=VALUE.');
  return [...before, { claim: text.slice(0, equals), values: text.slice(equals + 1).split(',') }];
}

function tokenAgeArgument(text: string): number {
  const ageMs = durationArgument(text);
  if (ageMs < 60_000 || ageMs > 90_000_000) throw new InvalidArgumentError('Write a duration from 1m to 25h.');
  return ageMs;
}

/** Registers `env-cli login`, `logout`, `invite`, `join`, `people`, `token` and `issuer`. */
export function addIdentityVerbs(program: Command, state: ProgramState): void {
  addLoginVerbs(program, state);
  addInvitationVerbs(program, state);
  addPeopleVerbs(program, state);
  addGroupVerbs(program, state);
  addTokenVerbs(program.command('token').description('Manage the access tokens of services'), state);
  addIssuerVerbs(program.command('issuer').description('Manage the issuers whose tokens the cluster accepts'), state);
}

function addLoginVerbs(program: Command, state: ProgramState): void {
  const login = program.command('login').description('Log in to the cluster with a login link or your browser');
  login.argument(
    '[login-link]',
    'a login link, - to read one from standard input, or the address https://HOST (default: the cluster of your context)',
  );
  login.option('--yes', 'trust the cluster of the login link without a question');
  addBrowserOptions(login.option('--issuer <name>', 'issuer to log in with, if the cluster has several'));
  addExamples(
    login,
    ['env-cli login -', 'env-cli login https://env.example.com', 'env-cli login', 'env-cli login --issuer corp --device'],
    'With an argument, it also creates a context. See docs/operate/people.md.',
  );
  setAction<LoginFlags>(login, state, async (invocation, { optional }, flags) => {
    await (await import('./login.ts')).login(invocation, optional(0), flags);
  });
  const logout = program.command('logout').description('End your login, and delete it from this machine');
  addExamples(logout, ['env-cli logout']);
  setAction(logout, state, async (invocation) => (await import('./login.ts')).logout(invocation));
}

function addBrowserOptions(command: Command): void {
  command
    .option('--device', 'show a code that you enter in a browser on another machine')
    .option('--port <number>', 'port on this machine for the response, if the issuer requires a fixed one', portArgument);
}

function addAddressOptions(command: Command): Command {
  return command
    .option('--program-endpoint <addresses>', 'for a connection: where programs reach the members (default: your addresses)')
    .option(
      '--program-url <addresses>',
      'for a connection: where programs reach the HTTP API (default: its ports on those hosts)',
    );
}

function addInvitationVerbs(program: Command, state: ProgramState): void {
  const invite = program
    .command('invite')
    .description('Invite a person with a login link, or print an invitation for all people of an issuer');
  invite
    .argument('[name]', 'the person, such as bob or bob@example.com; your own name for another device')
    .option(
      '--grant <role:scope>',
      'role of the person for an environment, or a folder that ends in /; can be repeated',
      repeatedArgument,
    )
    .option('--group <name>', 'group that the person joins; can be repeated', repeatedArgument)
    .option('--admin', 'make the person an administrator')
    .option('--reset', 'also revoke all logins and passkeys of the person')
    .option('--claim', 'let a new person take a name that has grants')
    .option('--allow-certificate', 'keep client certificates with this name valid')
    .option('--reason <text>', 'reason that the grants show')
    .option('--yes', 'invite a person who exists, or reset one, without a question');
  addRevocationOptions(invite, 'with --reset: ');
  invite.option('--issuer <name>', 'issuer that people log in with, if the cluster has several');
  addAddressOptions(
    invite.addOption(new Option('-o, --output <form>', 'output format').choices(['json', 'connection']).default('json')),
  );
  addExamples(
    invite,
    [
      'env-cli invite bob --grant developer:shop/dev --grant viewer:shop/prod',
      'env-cli invite erin --group devs',
      'env-cli invite > invitation.json',
      'env-cli invite --endpoint env.example.com:7371 --namespace shop',
      'env-cli invite -o connection',
    ],
    'A login link is a secret, and works once. See docs/operate/people.md.\nWithout a name, one invitation serves all people of an issuer. It contains no secret and gives no rights.',
  );
  setAction<InviteFlags & InvitePersonFlags>(invite, state, async (invocation, { optional }, flags) => {
    const name = optional(0);
    const isGiven = (option: Option): boolean => invite.getOptionValueSource(option.attributeName()) === 'cli';
    const isOfIssuer = ({ long }: Option): boolean =>
      /^--(?:issuer|program-)/.test(long!) || (long === '--output' && invocation.output === 'connection');
    const wrong = invite.options.find(
      (option) =>
        isGiven(option) && (name === undefined ? !isOfIssuer(option) && option.long !== '--output' : isOfIssuer(option)),
    );
    if (wrong !== undefined)
      throw usageError(
        name === undefined
          ? `${wrong.long} needs the name of a person: env-cli invite NAME`
          : `this ${wrong.long} is for an invitation without a name. Omit one of them`,
      );
    if (name === undefined) return await (await import('./invite.ts')).invite(invocation, flags);
    const output = invite.getOptionValueSource('output') === 'cli' ? invocation.output : 'table';
    await (await import('./invite-person.ts')).invitePerson(Object.assign(invocation, { output }), name, flags);
  });

  const join = program.command('join').description('Create a context from an invitation, and log in');
  join.argument('<name>', 'name of the new context').argument('<file>', 'the invitation, or - for standard input');
  join.option('--new-ca', 'only replace the trusted CAs of the existing context, and keep its login');
  addBrowserOptions(join.option('--yes', 'trust the invitation without a question'));
  addExamples(
    join,
    [
      'env-cli join prod invitation.json',
      'env-cli join prod invitation.json --device',
      'env-cli join prod invitation.json --new-ca',
    ],
    'The cluster receives a token of your login, so accept only an invitation of your administrator.\nExisting contexts and logins stay as they are. See docs/security/identities.md.',
  );
  setAction<JoinFlags>(join, state, async (invocation, { one }, flags) => {
    await (await import('./join.ts')).join(invocation, { name: one(0), file: one(1) }, flags);
  });
}

function addTokenVerbs(token: Command, state: ProgramState): void {
  const create = token.command('create <service>').description('Create a token for a service, and print it once');
  addOutputOption(create, 'table', 'connection')
    .option(
      '--read <scope>',
      'also grant the role consumer for an environment, or a folder that ends in /; can be repeated',
      repeatedArgument,
    )
    .option(
      '--write <scope>',
      'like --read, with the role editor: it sets and unsets values and secrets, and reads no secrets',
      repeatedArgument,
    )
    .option('--with-grants', 'with --read or --write: accept that the token also has the other grants of the service')
    .option('--extend-tokens', 'allow that --read and --write reach tokens of the service whose creators lack this right')
    .option('--for <duration>', 'time until the token ends, at most 365d (default: 30d)', durationArgument)
    .option('--reason <text>', 'reason that lists of tokens show');
  addExamples(
    addAddressOptions(create),
    [
      'env-cli token create payments/api --read payments/prod -o connection',
      'env-cli token create payments/ci --read payments/dev --write payments/dev -o connection',
      'env-cli token create payments/api --for 90d -o connection | gh secret set ENV_CLI_CONNECTION',
    ],
    `With --write, a program can also create and delete these environments, and read their names, plain values and history.
Add --read if it loads them, or sets templates or variables that load code.
A connection is one line with the token, the addresses and the CA. See docs/programs/connections.md.`,
  );
  setAction<NewTokenFlags>(create, state, async (invocation, { one }, flags) => {
    await (await import('./new-token.ts')).createToken(invocation, one(0), flags);
  });
  const list = token.command('list [service]').description('List the tokens of services, without their secrets');
  addExamples(
    addOutputOption(list),
    ['env-cli token list', 'env-cli token list payments/api'],
    'A use at another member can take ten minutes to appear.',
  );
  setAction(
    list,
    state,
    async (invocation, { optional }) => {
      await (await import('./token.ts')).list(invocation, optional(0));
    },
    { paged: true },
  );
  const remove = token.command('delete <id>').description('Delete a token; calls with it end at once');
  addExamples(addOutputOption(remove).option('--reason <text>', 'reason for the audit'), ['env-cli token delete 5Jd2kfB81xa']);
  setAction<TokenFlags>(remove, state, async (invocation, { one }, flags) => {
    await (await import('./token.ts')).remove(invocation, one(0), flags);
  });
}

function addIssuerVerbs(issuer: Command, state: ProgramState): void {
  const create = issuer.command('create <name>').description('Accept tokens of an issuer, or replace all its settings');
  addOutputOption(create)
    .addOption(new Option('--preset <platform>', 'settings for the tokens of a platform').choices(presets))
    .option('--url <address>', 'address of the issuer: the claim iss of its tokens')
    .option('--audience <name>', 'recipient that tokens must name; can be repeated', repeatedArgument)
    .option('--require <claim=value>', 'value that a claim must have; several values are separated by commas', claimArgument)
    .option('--subject <template>', 'form of the principal, such as {sub}; can be repeated', repeatedArgument)
    .option('--algorithm <name>', 'accepted signature, such as RS256; can be repeated', repeatedArgument)
    .option('--groups-claim <name>', 'claim with the groups of a person')
    .option('--client-id <id>', "id of env-cli at the issuer, for 'env-cli login'")
    .option('--public-client-secret <text>', 'secret of a desktop client, if the issuer requires one; every user can read it')
    .option(
      '--token-age-max <duration>',
      'age at which a token is refused before its end, 1m to 25h (default: by the preset, or 1h; 24h for logins without offline_access)',
      tokenAgeArgument,
    )
    .option('--scope <name>', 'scope that a login requests; can be repeated', repeatedArgument)
    .option('--keys <file>', 'public keys of the issuer (JSON Web Key Set), if members cannot load them; they are never updated')
    .option('--keys-url <address>', 'address of the public keys, if the issuer does not name it')
    .option('--issuer-ca <file>', "CA certificate (PEM) of the issuer's server, if it is not a public one")
    .option('--reason <text>', 'reason for the audit');
  addExamples(create, [
    'env-cli issuer create corp --url https://login.example.com --client-id env-cli --scope offline_access',
    'env-cli issuer create github --preset github --audience env-cli --require repository_owner_id=1234',
    'env-cli issuer create k8s --preset kubernetes --url https://oidc.example.com/cluster --audience env-cli',
  ]);
  setAction<IssuerFlags>(create, state, async (invocation, { one }, flags) => {
    await (await import('./issuer.ts')).create(invocation, one(0), flags);
  });
  const update = issuer.command('update <name>').description('Change the principals or the token age of an issuer');
  addOutputOption(update)
    .option('--subject <template>', 'form of the principal; replaces all present ones; can be repeated', repeatedArgument)
    .option('--token-age-max <duration>', 'age at which a token is refused before its end, 1m to 25h', tokenAgeArgument)
    .option('--reason <text>', 'reason for the audit');
  addExamples(update, ['env-cli issuer update azure --token-age-max 25h'], 'The other settings stay as they are.');
  setAction<IssuerFlags>(update, state, async (invocation, { one }, flags) => {
    await (await import('./issuer.ts')).update(invocation, one(0), flags);
  });
  const list = issuer.command('list').description('List the issuers');
  addExamples(addOutputOption(list), ['env-cli issuer list']);
  setAction(list, state, async (invocation) => (await import('./issuer.ts')).list(invocation), { paged: true });
  const remove = issuer.command('delete <name>').description('Delete an issuer; its tokens are refused at once');
  addExamples(addOutputOption(remove).option('--reason <text>', 'reason for the audit'), ['env-cli issuer delete github']);
  setAction<IssuerFlags>(remove, state, async (invocation, { one }, flags) => {
    await (await import('./issuer.ts')).remove(invocation, one(0), flags);
  });
  const test = issuer.command('test').description('Read a token from standard input, and show whether the cluster accepts it');
  addExamples(addOutputOption(test), ['env-cli issuer test < token']);
  setAction(test, state, async (invocation) => (await import('./issuer.ts')).test(invocation));
}
