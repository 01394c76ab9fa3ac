import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { createAuthority, type Credential, issue } from '@env-cli/certificates';
import { shellWord } from '@env-cli/support';

import { CliError, exitCodes, refusedError } from '../../../errors/cli-error.ts';
import type { Invocation } from '../../../invocation.ts';
import { printMessage } from '../../../output/io.ts';
import { addContext, overridingVariables, requireFreeContextName } from '../../../settings/new-context.ts';
import { CertificateFolder } from '../../program/certificate-folder.ts';
import { addressOf, certifiedHostsOf, type ClusterPlan, configurationOf, type InitFlags, planOf } from './cluster-plan.ts';
import { OwnPackage } from './own-package.ts';

interface ClusterKeys {
  readonly authority: Credential;
  readonly admin: Credential;
  readonly members: readonly Credential[];
  readonly masterKey: string;
}

/** `env-cli cluster init NAME`. Writes the folder and the context, or nothing. Connects to no machine. */
export async function init({ io }: Invocation, name: string, flags: InitFlags): Promise<void> {
  const plan = planOf(flags);
  requireFreeContextName(io.env, name);
  const own = new OwnPackage();
  const keys = await createKeys(plan);
  const folder = resolve(flags.directory ?? name);
  createFolder(folder);
  try {
    writeCluster(folder, plan, keys, own);
    addContext(io.env, {
      name,
      options: { endpoint: plan.hosts.map((host) => addressOf(host, 'api')).join(',') },
      files: { ca: keys.authority.certificate, cert: keys.admin.certificate, key: keys.admin.key },
      isDefault: true,
    });
  } catch (error) {
    rmSync(folder, { recursive: true, force: true });
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    throw refusedError(
      `cannot write a file (${(error as Error).message}). Nothing was changed. Check the directory and its disk`,
    );
  }
  const lines = [
    `Created ${folder} for the cluster ${plan.clusterId}. Its certificates are valid for ${plan.days} days.`,
    `The context ${name} connects as ${plan.admin}, and is now the default.`,
    ...overridingVariables(io.env).map((variable) => `Unset ${variable} before you use this context.`),
    `To install and start the members with ssh, run: ${shellWord(join(folder, 'install-all'))}`,
    'Then move the folder to a safe place. Its keys give full access, and no backup can be decrypted without its master key.',
  ];
  for (const line of lines) await printMessage(io, line);
}

async function createKeys(plan: ClusterPlan): Promise<ClusterKeys> {
  const authority = await createAuthority();
  const holders = plan.hosts.map((host, at) => ({ memberId: at + 1, hosts: certifiedHostsOf(plan, host) }));
  return {
    authority,
    admin: await issue(authority, { user: plan.admin }, plan.days),
    members: await Promise.all(holders.map((holder) => issue(authority, holder, plan.days))),
    masterKey: `${randomBytes(32).toString('base64')}\n`,
  };
}

function createFolder(folder: string): void {
  try {
    mkdirSync(folder, { mode: 0o700 });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const next = 'Nothing was changed. Set --directory to a new folder in a directory that you can write';
    if (code === 'EEXIST') throw new CliError(exitCodes.conflict, `${folder} already exists. ${next}`);
    throw refusedError(`cannot create ${folder} (${code}). ${next}`);
  }
}

function writeCluster(folder: string, plan: ClusterPlan, keys: ClusterKeys, own: OwnPackage): void {
  const write = (path: string, text: string, mode = 0o600): void =>
    writeFileSync(join(folder, path), text, { mode, flush: true });
  write('.gitignore', '*\n');
  write('machines', plan.hosts.map((host, at) => `member-${at + 1} ${host}\n`).join(''));
  write('install-all', own.read('deploy/machine/install-all'), 0o700);
  const certs = new CertificateFolder(join(folder, 'certs'));
  certs.write('ca', keys.authority);
  certs.write(`user-${plan.admin}`, keys.admin);
  for (const [at, credential] of keys.members.entries()) {
    const member = `member-${at + 1}`;
    certs.write(member, credential);
    mkdirSync(join(folder, member), { mode: 0o700 });
    write(`${member}/ca.pem`, keys.authority.certificate);
    write(`${member}/member.pem`, credential.certificate);
    write(`${member}/member-key.pem`, credential.key);
    write(`${member}/master.key`, keys.masterKey);
    write(`${member}/member.toml`, configurationOf(plan, at + 1));
    write(`${member}/new-cluster`, `${plan.clusterId}\n`);
    write(`${member}/env-cli-server.service`, own.read('deploy/env-cli-server.service'));
    write(`${member}/install`, own.read('deploy/machine/install'), 0o700);
    own.copyTo(join(folder, member, 'package'));
  }
}
