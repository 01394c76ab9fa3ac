import type { MadeAccess, Revocation, RevocationEffects } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { confirm } from '../../arguments/confirm.ts';
import { type Io, printMessage } from '../../output/io.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { formatCredential } from '../access/credential-text.ts';
import { formatToken } from '../access/made-tokens.ts';
import { formatGrant } from '../access/scope.ts';
import type { RevocationFlags } from './revocation-options.ts';

export const revocationFields = { since: '--since', keep_tokens: '--keep-tokens' } as const;

const line = (action: string, text: string, made: Date | null = null): string =>
  oneLine(`${action.padEnd(8)}${text}${made === null ? '' : `, made ${formatTime(made)}`}`);

function madeLines({ credentials, tokens, grants }: MadeAccess, actions: readonly [string, string, string, string]): string[] {
  const [ofCredential, ofToken, ofGrant, ofServiceGrant] = actions;
  return [
    ...credentials.map((each) => line(ofCredential, formatCredential(each), each.createTime)),
    ...tokens.map((each) => line(ofToken, formatToken(each), each.createTime)),
    ...grants.map((each) =>
      line(
        each.subject.startsWith('service:') ? ofServiceGrant : ofGrant,
        `${each.subject}: ${formatGrant(each)}`,
        each.giveTime,
      ),
    ),
  ];
}

/** One line for each thing that ends or needs a review. */
export function revocationLines({ ended, effects }: Revocation, { keepTokens }: RevocationFlags): string[] {
  const own = ended.map((each) => line('end', formatCredential(each)));
  if (effects === null) return own;
  return [
    ...own,
    ...madeLines(effects.made, keepTokens ? ['end', 'shorten', 'revoke', 'shorten'] : ['end', 'delete', 'revoke', 'revoke']),
    ...effects.stoppedMirrors.map((mirror) => line('stop', `mirror ${mirror}`)),
    ...madeLines(effects.left, ['review', 'review', 'review', 'review']),
  ];
}

const isEmpty = ({ credentials, tokens, grants }: MadeAccess): boolean =>
  credentials.length + tokens.length + grants.length === 0;

/** Whether a revocation ends the access of other identities. */
export const endsMadeAccess = ({ effects }: Revocation): boolean => effects !== null && !isEmpty(effects.made);

/** Shows the plan, and asks. Without `--since`, the member refuses the revocation and names that option, so no question is needed. */
export async function confirmRevocation(io: Io, plan: Revocation, flags: RevocationFlags): Promise<void> {
  for (const each of revocationLines(plan, flags)) await printMessage(io, each);
  if (flags.since === undefined && endsMadeAccess(plan)) return;
  if (plan.effects?.made.tokens.length && !flags.keepTokens)
    await printMessage(
      io,
      'Programs with these tokens lose their access at once. To give them a day for new ones, add --keep-tokens 24h.',
    );
  await confirm(io, 'Continue?');
}

/** What the user must do after a revocation. */
export function stepsAfterRevocation(effects: RevocationEffects | null, name: string): string[] {
  if (effects === null)
    return [
      'This member runs version 0.8.0, so tokens and grants that a thief has made stay. Repeat the command after the upgrade.',
    ];
  const services = new Set(
    effects.made.tokens.map(({ namespace, service }) => `${shellWord(service)} -n ${shellWord(namespace)}`),
  );
  return [
    ...[...services].map(
      (service) => `If one of these tokens was yours, give its program a new one: 'env-cli token create ${service}'.`,
    ),
    ...(isEmpty(effects.left) ? [] : ['The lines marked with review stay. Check them with an administrator.']),
    `A thief can also have read secrets, or changed values, mirrors and issuers. See 'env-cli audit search --who ${shellWord(name)}'.`,
  ].map(oneLine);
}
