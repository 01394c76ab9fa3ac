/** The stores of a trial with `--clouds`, by the names of their mirrors. */
export const cloudStores = {
  aws: { provider: 'aws-secrets-manager', title: 'AWS Secrets Manager' },
  azure: { provider: 'azure-key-vault', title: 'Azure Key Vault' },
  google: { provider: 'gcp-secret-manager', title: 'Google Secret Manager' },
} as const;

export type Cloud = keyof typeof cloudStores;

/** The value that `env-cli trial drift` writes. */
export const changedValue = 'changed-by-hand';

/** Asks the process of the stores to give a secret another value. */
export interface ChangeRequest {
  readonly id: number;
  readonly cloud: Cloud;
  readonly name: string;
  readonly value: string;
}

/** How members reach the stores. */
export interface ImitationsAccess {
  readonly env: Readonly<Record<string, string>>;
  readonly flags: readonly string[];
  readonly hasAws: boolean;
  /** The flags of `cloud adopt` for the store that is already in use. */
  readonly adoptionFlags: string;
}

/** What the process of the stores sends to the trial. */
export type ImitationsMessage =
  | { readonly kind: 'report'; readonly text: string }
  | ({ readonly kind: 'ready' } & ImitationsAccess)
  | { readonly kind: 'changed'; readonly id: number; readonly isDone: boolean }
  | { readonly kind: 'aws-ended' };
