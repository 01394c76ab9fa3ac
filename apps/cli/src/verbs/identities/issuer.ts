import type { Client, IssuerDefinition, RequiredClaim, TokenTest } from '@env-cli/client';
import { groupsProblem, type IssuerPresetName, issuerPresets, namingRulesOf, signingAlgorithms } from '@env-cli/identity';
import { shownPath } from '@env-cli/support';

import { CliError, exitCodes, refusedError, usageError } from '../../errors/cli-error.ts';
import { inputLimits, readFileWithin, readInput } from '../../formats/bounded-input.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { formatTime } from '../../output/text.ts';
import { consequencesFor, pendingChangesOf, printConsequences } from '../access/pending-changes.ts';
import { issuerNotes, noteIfCertificateRequired } from './issuer-notes.ts';

export interface IssuerFlags {
  readonly preset?: IssuerPresetName;
  readonly url?: string;
  readonly audience?: readonly string[];
  readonly require?: readonly RequiredClaim[];
  readonly subject?: readonly string[];
  readonly algorithm?: readonly string[];
  readonly groupsClaim?: string;
  readonly clientId?: string;
  readonly publicClientSecret?: string;
  /** Milliseconds. */
  readonly tokenAgeMax?: number;
  readonly scope?: readonly string[];
  readonly keys?: string;
  readonly keysUrl?: string;
  readonly issuerCa?: string;
  readonly reason?: string;
}

const columns: readonly Column[] = [
  { title: 'NAME' },
  { title: 'URL', wraps: true },
  { title: 'AUDIENCES', wraps: true },
  { title: 'REQUIRED', optional: true, wraps: true },
  { title: 'PRINCIPAL', wraps: true },
];

const hourS = 3_600;
const dayS = 86_400;

/** The arguments for the fields of an issuer. */
const fields = {
  url: '--url',
  audiences: '--audience',
  algorithms: '--algorithm',
  required_claims: '--require',
  subjects: '--subject',
  scopes: '--scope',
  public_client_secret: '--public-client-secret',
  token_age_max_seconds: '--token-age-max',
  keys: '--keys',
  keys_url: '--keys-url',
  ca: '--issuer-ca',
} as const;

/** `env-cli issuer create NAME`. */
export async function create(invocation: Invocation, name: string, flags: IssuerFlags): Promise<void> {
  const issuer = definitionOf(name, flags);
  await store(invocation, name, flags, () => issuer);
}

/** `env-cli issuer update NAME`. */
export async function update(invocation: Invocation, name: string, flags: IssuerFlags): Promise<void> {
  const { subject, tokenAgeMax } = flags;
  if (subject === undefined && tokenAgeMax === undefined)
    throw usageError(
      "no setting is named. Set --subject or --token-age-max, or replace all settings with 'env-cli issuer create'",
    );
  await store(invocation, name, flags, (before) => {
    if (before === undefined) throw unknownIssuer(name);
    return {
      ...before,
      ...(subject !== undefined && { subjects: subject }),
      ...(tokenAgeMax !== undefined && { tokenAgeMaxSeconds: Math.ceil(tokenAgeMax / 1_000) }),
    };
  });
}

/** Stores the issuer that `define` returns, and reports the consequences. */
async function store(
  invocation: Invocation,
  name: string,
  { reason = '' }: IssuerFlags,
  define: (before: IssuerDefinition | undefined) => IssuerDefinition,
): Promise<void> {
  const { io } = invocation;
  invocation.attempt = { fields: { ...fields, name: `'${name}'` } };
  const { issuer, consequences, changed } = await withClient(invocation, async (client) => {
    const before = (await client.identities.issuers()).issuers.find((each) => each.name === name);
    const after = define(before);
    const changesNames = before !== undefined && namingRulesOf(before) !== namingRulesOf(after);
    return {
      issuer: after,
      consequences: changesNames ? await consequencesOfChange(client, name) : [],
      changed: await client.identities.setIssuer(after, { reason }),
    };
  });
  if (!(await printAsData(invocation, { changed }))) {
    await printMessage(
      io,
      changed
        ? `The cluster accepts tokens of the issuer ${name}. To check a token, run 'env-cli issuer test'.`
        : `The issuer ${name} has these settings already.`,
    );
  }
  if (changed) await printConsequences(io, consequences);
  for (const note of issuerNotes(issuer)) await printMessage(io, note);
  await noteIfCertificateRequired(invocation);
}

function unknownIssuer(name: string): CliError {
  return new CliError(exitCodes.notFound, `the issuer ${name} does not exist. To list all issuers, run 'env-cli issuer list'`);
}

/** A request ends with the naming rules of the issuer that have accepted its author or its approver. */
async function consequencesOfChange(client: Client, name: string): Promise<string[]> {
  const pending = { ...(await pendingChangesOf(client)), temporaryValues: [] };
  return consequencesFor(pending, { isPrincipal: (principal) => principal.startsWith(`${name}:`) });
}

/** Combines the preset and the flags. */
function definitionOf(name: string, flags: IssuerFlags): IssuerDefinition {
  const preset = flags.preset === undefined ? undefined : issuerPresets[flags.preset];
  const url = flags.url ?? preset?.url ?? '';
  if (url === '') throw usageError('the address of the issuer is missing. Set --url');
  return {
    name,
    url,
    audiences: flags.audience ?? [],
    algorithms: flags.algorithm ?? preset?.algorithms ?? signingAlgorithms,
    requiredClaims: flags.require ?? [],
    subjects: flags.subject ?? preset?.subjects ?? ['{sub}'],
    groupsClaim: flags.groupsClaim ?? '',
    tokenAgeMaxSeconds:
      flags.tokenAgeMax === undefined ? (preset?.tokenAgeMaxS ?? tokenAgeDefaultS(flags)) : Math.ceil(flags.tokenAgeMax / 1_000),
    keys: flags.keys === undefined ? '' : textOf(flags.keys),
    keysUrl: flags.keysUrl ?? '',
    ca: flags.issuerCa === undefined ? '' : textOf(flags.issuerCa),
    clientId: flags.clientId ?? '',
    publicClientSecret: flags.publicClientSecret ?? '',
    scopes: flags.scope ?? [],
  };
}

/** A login that cannot be renewed lasts as long as its only token, up to a day. */
function tokenAgeDefaultS({ clientId = '', scope = [] }: IssuerFlags): number {
  return clientId === '' || scope.includes('offline_access') ? hourS : dayS;
}

function textOf(path: string): string {
  try {
    const text = readFileWithin(path, inputLimits.credential).toString();
    // The cluster would take it for an omitted option, and trust more than the user intends.
    if (text.trim() === '') throw refusedError(`${path} is empty. Check the command that has written it, or omit the option`);
    return text;
  } catch (error) {
    throw error instanceof CliError
      ? error
      : refusedError(`cannot read ${shownPath(path)}: ${(error as NodeJS.ErrnoException).code}`);
  }
}

/** `env-cli issuer list`. */
export async function list(invocation: Invocation): Promise<void> {
  const response = await withClient(invocation, (client) => client.identities.issuers());
  if (await printAsData(invocation, response)) return;
  if (response.issuers.length === 0) {
    await printMessage(invocation.io, "There are no issuers. To add one, run 'env-cli issuer create NAME'.");
    return;
  }
  const rows = response.issuers.map(({ name, url, audiences, clientId, requiredClaims, subjects }) => [
    name,
    cell(url),
    cell([...audiences, ...(clientId === '' ? [] : [clientId])].join(', ')),
    cell(requiredClaims.map(({ claim, values }) => `${claim}=${values.join(',')}`).join(', ')),
    cell(subjects.map((subject) => `${name}:${subject}`).join(', ')),
  ]);
  await printData(invocation.io, formatTable(columns, rows, invocation));
}

/** `env-cli issuer delete NAME`. */
export async function remove(invocation: Invocation, name: string, { reason = '' }: IssuerFlags): Promise<void> {
  const { consequences, isDeleted } = await withClient(invocation, async (client) => ({
    consequences: await consequencesOfChange(client, name),
    isDeleted: await client.identities.deleteIssuer(name, { reason }),
  }));
  if (!isDeleted) throw unknownIssuer(name);
  if (!(await printAsData(invocation, { deleted: true })))
    await printMessage(
      invocation.io,
      `The cluster no longer accepts tokens of the issuer ${name}. Its grants stay, and apply to a later issuer with this name.`,
    );
  await printConsequences(invocation.io, consequences);
}

/** `env-cli issuer test`. The token comes from standard input, because other users can see the arguments of a process. */
export async function test(invocation: Invocation): Promise<void> {
  const token = (await readInput(invocation.io, '-', inputLimits.credential)).toString().trim();
  if (token === '') throw usageError("standard input contains no token. Run 'env-cli issuer test < FILE'");
  const { result, missingGroups } = await withClient(invocation, async (client) => {
    const tested = await client.identities.testToken(token);
    return { result: tested, missingGroups: await missingGroupsOf(client, tested) };
  });
  const { accepted, problem, claims } = result;
  if (!(await printAsData(invocation, result))) {
    const lines = Object.entries(claims ?? {}).map(([claim, value]) => [cell(claim), cell(JSON.stringify(value))]);
    if (lines.length > 0)
      await printData(invocation.io, formatTable([{ title: 'CLAIM' }, { title: 'VALUE', wraps: true }], lines, invocation));
  }
  if (accepted === null) throw refusedError(`the cluster refuses the token: ${problem}`);
  const groups = accepted.groups.length === 0 ? '' : ` with the groups ${accepted.groups.join(', ')}`;
  await printMessage(invocation.io, `The token proves ${accepted.principal}${groups} until ${formatTime(accepted.expireTime)}.`);
  if (missingGroups !== null) await printMessage(invocation.io, missingGroups);
}

/** Explains why the token of a principal has no groups, or fewer than it names. */
async function missingGroupsOf(client: Client, { accepted, claims }: TokenTest): Promise<string | null> {
  if (accepted === null || claims === null) return null;
  const { issuers } = await client.identities.issuers();
  const issuer = issuers.find(({ name }) => accepted.principal.startsWith(`${name}:`));
  return issuer === undefined ? null : groupsProblem(claims, issuer);
}
