/**
 * Checks names and values against the limits of AWS before a call. The result explains the limit and a solution. The limits are
 * in the API references of PutParameter and CreateSecret.
 */
import { decodeUtf8 } from '@env-cli/support';

import type { AwsTarget } from './aws-target.ts';

/** Maximum size of a value in the standard and in the advanced tier, in bytes. */
export const standardBytesMax = 4_096;
export const advancedBytesMax = 8_192;
/** Maximum size of a secret in bytes. */
export const secretBytesMax = 65_536;

const ssmLevelsMax = 15;
/** Maximum length of the ARN of a parameter, in characters. */
const ssmArnCharactersMax = 1_011;
const secretNameCharactersMax = 512;

/** The reason why a parameter cannot have this name; null if it can. */
export function ssmNameProblem(name: string, { account, region }: Pick<AwsTarget, 'account' | 'region'>): string | null {
  if (!/^\/[A-Za-z0-9_./-]*[A-Za-z0-9_.-]$/.test(name) || name.includes('//')) {
    return `${name} is not a valid parameter name: it must consist of letters, digits and _.- in levels separated by /`;
  }
  if (/^\/?(aws|ssm)/i.test(name)) return `${name} cannot be used: AWS reserves names that start with aws or ssm`;
  const levels = name.split('/').length - 1;
  if (levels > ssmLevelsMax) {
    return `its name has ${levels} levels, and Parameter Store accepts at most ${ssmLevelsMax}: shorten the name of the environment or the prefix`;
  }
  const characters = `arn:aws-us-gov:ssm:${region}:${account}:parameter${name}`.length;
  if (characters <= ssmArnCharactersMax) return null;
  return `its name is ${characters - ssmArnCharactersMax} characters too long for Parameter Store: shorten the name of the environment or the prefix`;
}

/** The reason why a parameter cannot have this value; null if it can. `tier` is the highest tier that the mirror can use. */
export function ssmValueProblem(bytes: Uint8Array, tier: string): string | null {
  if (bytes.length === 0) return emptyProblem('Parameter Store');
  const max = tier === 'standard' ? standardBytesMax : advancedBytesMax;
  if (bytes.length > max) {
    const what = tier === 'standard' ? 'a parameter of the standard tier' : 'a parameter';
    const next =
      tier === 'standard' && bytes.length <= advancedBytesMax
        ? 'let the mirror use tier auto'
        : 'mirror it to aws-secrets-manager';
    return `the value has ${bytes.length} bytes, and ${what} can have at most ${max}: ${next}`;
  }
  if (/\{\{[\s\S]*\}\}/.test(decodeUtf8(bytes))) {
    return 'Parameter Store does not accept a value with {{ }}: use the layout blob, or mirror it to aws-secrets-manager';
  }
  return null;
}

/** The reason why a secret cannot have this name; null if it can. */
export function secretNameProblem(name: string): string | null {
  if (!/^[A-Za-z0-9/_+=.@-]+$/.test(name))
    return `${name} is not a valid secret name: it must consist of letters, digits and /_+=.@-`;
  if (name.length > secretNameCharactersMax) {
    const over = name.length - secretNameCharactersMax;
    return `its name is ${over} characters too long for Secrets Manager: shorten the name of the environment or the prefix`;
  }
  return null;
}

/** The reason why a secret cannot have this value; null if it can. */
export function secretValueProblem(bytes: Uint8Array): string | null {
  if (bytes.length === 0) return emptyProblem('Secrets Manager');
  if (bytes.length <= secretBytesMax) return null;
  return `the value has ${bytes.length} bytes, and a secret can have at most ${secretBytesMax}: split it`;
}

function emptyProblem(store: string): string {
  return `${store} does not accept an empty value: let the mirror skip or replace empty values, or use the layout blob`;
}
