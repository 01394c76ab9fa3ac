import type { GenerateOptions, LinkGrant, MirrorDefinition, Schema } from '@env-cli/client';

import { type CliError, refusedError } from '../errors/cli-error.ts';
import { oneLine } from '../output/text.ts';

export const apiVersion = 'env-cli.io/v1';
/** The start of every sealed value, as the rule of the CRD has it. */
export const sealedPrefix = 'sealed:';
/** The start of a value that SOPS has encrypted. */
export const sopsPrefix = 'ENC[AES256_GCM,';
/** The start of the labels that `syncPolicy.providers` sets. */
export const providerLabelPrefix = 'mirror/';

/** A place in the input. */
export interface Source {
  readonly file: string;
  readonly line: number;
}

export interface DeclaredVariable {
  readonly name: string;
  readonly source: Source;
  /** Null: the variable stays as it is. */
  readonly update:
    | { readonly value: string; readonly secret?: boolean }
    | { readonly sealed: string }
    | { readonly template: string; readonly secret?: boolean }
    | { readonly generate: GenerateOptions; readonly secret?: true }
    | null;
  /** Milliseconds since 1970, or 0 for never. If absent, the manifest leaves the expiry to the cluster. */
  readonly expireMs?: number;
}

export interface EnvironmentManifest {
  readonly kind: 'Environment';
  readonly name: string;
  readonly source: Source;
  /** Null: the object does not declare variables. */
  readonly variables: readonly DeclaredVariable[] | null;
  readonly providers: readonly string[];
  /** Null: the parents stay as they are. */
  readonly parents: readonly string[] | null;
  /** Null: the grants stay as they are, also with `--prune`. */
  readonly linkGrants: readonly LinkGrant[] | null;
}

export interface MirrorManifest {
  readonly kind: 'Mirror';
  readonly name: string;
  readonly source: Source;
  readonly definition: MirrorDefinition;
}

export interface SchemaManifest {
  readonly kind: 'Schema';
  readonly name: string;
  readonly source: Source;
  readonly schema: Schema;
  /** The places of the rules, by variable. */
  readonly ruleSources: ReadonlyMap<string, Source>;
}

export type Manifest = EnvironmentManifest | MirrorManifest | SchemaManifest;

/** Whether the object only asks the operator for a Secret. */
export function declaresNothing(manifest: Manifest): boolean {
  return (
    manifest.kind === 'Environment' &&
    (manifest.variables ?? manifest.parents ?? manifest.linkGrants) === null &&
    manifest.providers.length === 0
  );
}

export function formatScope(scope: string): string {
  return scope === '' ? '*' : scope;
}

export function formatSource({ file, line }: Source): string {
  return `${oneLine(file)}, line ${line}`;
}

/** Refuses the input before the first write. `problem` must not quote a value. */
export function refusedAt(source: Source, problem: string): CliError {
  return refusedError(`${formatSource(source)}: ${problem}. Nothing was written.`);
}
