import { shellWord } from '@env-cli/support';

import type { IssuerSettings } from './issuer.ts';
import { issuerPresets } from './issuer-presets.ts';

/** A setting that is valid but does harm, and the command that corrects it. */
interface IssuerAdvice {
  readonly kind: 'issuer-ends-tokens';
  readonly description: string;
  readonly command: string;
}

type Settings = Pick<IssuerSettings, 'name' | 'url' | 'clientId' | 'tokenAgeMaxS'>;

/** The hosts of the issuers of Microsoft Entra. */
export const entraHosts: ReadonlySet<string> = new Set(['login.microsoftonline.com', 'sts.windows.net']);

/** The limit that the preset `azure` has stored in issuers from before feature level 8. */
const earlierTokenAgeMaxS = 86_400;

export function issuerAdvice(issuer: Settings): IssuerAdvice[] {
  // Entra is also an issuer for people.
  return issuer.clientId === '' ? azureAdvice(issuer) : [];
}

function azureAdvice({ name, url, tokenAgeMaxS }: Settings): IssuerAdvice[] {
  if (tokenAgeMaxS !== earlierTokenAgeMaxS || !URL.canParse(url) || !entraHosts.has(new URL(url).hostname)) return [];
  const description = `The issuer ${name} refuses the token of a managed identity for its last five minutes, while Azure still returns it.`;
  const hours = issuerPresets.azure.tokenAgeMaxS / 3_600;
  return [
    { kind: 'issuer-ends-tokens', description, command: `env-cli issuer update ${shellWord(name)} --token-age-max ${hours}h` },
  ];
}
