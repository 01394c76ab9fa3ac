import type { ConnectionProblem, Identity, ProtectionProblem } from '@env-cli/client';
import type { DoctorFacts, Gap, Seen } from '@env-cli/doctor';

/** `connection` is absent if the failure is not about a connection to a member or to the source of a token. */
export type AddressGap = Gap & { readonly connection?: ConnectionProblem | undefined };

export interface ClusterFacts extends Omit<DoctorFacts, 'now' | 'namespace'> {
  readonly identity: Seen<Identity>;
  readonly protections: Seen<readonly ProtectionProblem[]>;
}

/** All that the checks know. They have no clock and no I/O. */
export interface Facts extends ClusterFacts {
  readonly now: Date;
  readonly context: string | null;
  readonly namespace: string;
  /** The flags that selected the cluster, each after a space. Without them, a proposed command would go to another cluster. */
  readonly connectionFlags: string;
  /** The ends of the certificate of this client, and of its last CA. Null without a readable file. */
  readonly ownEnds: { readonly certificate: Date | null; readonly ca: Date | null };
  readonly hasTls: boolean;
  readonly hasToken: boolean;
  readonly hasConnectionToken?: boolean;
  /** The token comes from the platform of `ENV_CLI_IDENTITY`. */
  readonly usesPlatform?: boolean;
  /** The result of a connection to the reverse proxy. Absent if the cluster has none. */
  readonly publicUrl?: { readonly address: string; readonly gap: AddressGap | undefined } | undefined;
  /** The result of a connection to each address of the endpoint. A gap: the files or the login of the context cannot be used. */
  readonly addresses: Seen<readonly { readonly address: string; readonly gap: AddressGap | undefined }[]>;
}
