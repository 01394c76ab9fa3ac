import { readFileSync } from 'node:fs';

import { jest } from '@jest/globals';

import { type Cluster, type KitOptions, useCluster } from '../../kit/cluster.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { OidcIssuer, webSecret } from '../../support/oidc-issuer.ts';

/** A cluster with a login at the issuer `corp`. Its administrator is `alice`, and its first origin is `http.public_url`. */
export interface LoginCluster extends Cluster {
  readonly issuer: OidcIssuer;
  readonly ca: string;
  /** Adds the same issuer under another name. The members have a client secret for the name `web`. */
  addIssuer(name: string, flags: string): Promise<void>;
}

/** The only person of the issuer. It has no rights at first. */
export const person = 'corp:bob@example.com';

/** Further settings of all members. */
export type MemberSettings = Pick<KitOptions, 'env' | 'flags'>;

export async function useLoginCluster(members = 1, settings: MemberSettings = {}): Promise<LoginCluster> {
  const secrets = writeIn(useFolder(), 'clients', `web web ${webSecret}\n`);
  const cluster = await useCluster({
    ...settings,
    members,
    access: true,
    admin: 'alice',
    http: true,
    memberFlags: (_id, { origins }) => [`--http-public-url=${origins[0]}`, `--http-client-secret-file=${secrets}`],
  });
  const { admin, origins, pem } = cluster;
  // The provider warns about each default that is meant for development.
  for (const method of ['info', 'warn'] as const) jest.spyOn(console, method).mockReturnValue();
  const files = { caFile: pem('ca'), certFile: pem('member-1'), keyFile: pem('member-1-key') };
  const issuer = closedAtEnd(await OidcIssuer.start(files, origins[0]));
  const addIssuer = (name: string, flags: string): Promise<void> =>
    admin.runAll(`issuer create ${name} --url ${issuer.url} --issuer-ca ${pem('ca')} --subject {email} --scope email ${flags}`);
  await addIssuer('corp', '--client-id console --groups-claim groups --scope offline_access --scope groups');
  return { ...cluster, issuer, ca: readFileSync(pem('ca'), 'utf8'), addIssuer };
}
