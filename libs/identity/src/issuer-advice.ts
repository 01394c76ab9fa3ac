import { shellWord } from '@env-cli/support';

import type { IssuerSettings } from './issuer.ts';
import { ciSystems, issuerPresets, withEventSubjects } from './issuer-presets.ts';
import { claimsOfTemplate } from './subject.ts';

/** A setting that is valid but does harm, and the command that corrects it. */
interface IssuerAdvice {
  readonly kind: 'issuer-admits-forks' | 'issuer-ends-tokens';
  readonly description: string;
  readonly command: string;
}

type Settings = Pick<IssuerSettings, 'name' | 'url' | 'subjects' | 'requiredClaims' | 'clientId' | 'tokenAgeMaxS'>;

/** The hosts of the issuers of Microsoft Entra. */
export const entraHosts: ReadonlySet<string> = new Set(['login.microsoftonline.com', 'sts.windows.net']);

/** The limit of the preset `azure` below feature level 8, where members accept no higher one. */
export const earlierTokenAgeMaxS = 86_400;

export function issuerAdvice(issuer: Settings): IssuerAdvice[] {
  // GitLab and Entra are also issuers for people.
  return issuer.clientId === '' ? [...forkAdvice(issuer), ...azureAdvice(issuer)] : [];
}

function forkAdvice({ name, url, subjects, requiredClaims }: Settings): IssuerAdvice[] {
  // Only its templates show that an issuer at an own address is such a system.
  const system = Object.values(ciSystems).find(
    (each) => `${url}/`.startsWith(`${each.url}/`) || each.subjects.some((template) => subjects.includes(template)),
  );
  if (system === undefined || subjects.flatMap(claimsOfTemplate).includes(system.eventClaim)) return [];
  const ownEvents: readonly string[] = system.ownEvents;
  if (
    requiredClaims.some(({ claim, values }) => claim === system.eventClaim && values.every((value) => ownEvents.includes(value)))
  )
    return [];
  const description =
    `The issuer ${name} can give a job for a fork the principal of a branch or an environment. ` +
    `After this command, only ${ownEvents.join(', ')} keep their principals. Jobs for other events need new grants for ${name}:EVENT/….`;
  const templates = withEventSubjects({ ...system, subjects })
    .map(shellWord)
    .join(' --subject ');
  return [
    { kind: 'issuer-admits-forks', description, command: `env-cli issuer update ${shellWord(name)} --subject ${templates}` },
  ];
}

function azureAdvice({ name, url, tokenAgeMaxS }: Settings): IssuerAdvice[] {
  if (tokenAgeMaxS !== earlierTokenAgeMaxS || !URL.canParse(url) || !entraHosts.has(new URL(url).hostname)) return [];
  const description = `The issuer ${name} refuses the token of a managed identity for its last five minutes, while Azure still returns it.`;
  const hours = issuerPresets.azure.tokenAgeMaxS / 3_600;
  return [
    { kind: 'issuer-ends-tokens', description, command: `env-cli issuer update ${shellWord(name)} --token-age-max ${hours}h` },
  ];
}
