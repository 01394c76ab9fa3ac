import { hasAdoptedStore, isFolderScope, type MirrorDefinition } from '@env-cli/mirroring';
import { shellWord } from '@env-cli/support';
import type { Mirror } from '@env-cli/wire';

import { invalid } from '../../../calls/errors/refusal.ts';
import { prefixOfMirror } from '../../../calls/rights/mirror-demands.ts';

/** Converts the scope or the prefix of a request. Clients send a response back with one of the two changed, or without the scope. */
export function selectedNamesOf(mirror: Mirror, current: MirrorDefinition | null): Pick<MirrorDefinition, 'prefix' | 'isExact'> {
  const prefix = prefixOfMirror(mirror);
  if (!['', prefix, current?.prefix].includes(mirror.prefix))
    throw invalid('mirror.prefix', 'cannot be combined with another scope: omit one of the two');
  const staysExact = current?.isExact === true && prefix === current.prefix && !mirror.confirmPrefix;
  return { prefix, ...((mirror.scope === '' ? staysExact : !isFolderScope(prefix)) && { isExact: true }) };
}

/** Throws {@link Refused} if a new selection is wider than its request shows. A mirror can always keep the selection that it has. */
export function requireExplicitSelection(mirror: Mirror, wanted: MirrorDefinition, current: MirrorDefinition | null): void {
  if (mirror.scope !== '') return;
  if (selectsAll(wanted) && !(current && selectsAll(current)))
    throw invalid(
      'mirror.scope',
      'is missing. Use --scope with one environment such as shop/prod, a folder such as shop/, or / for all environments',
      { shortProblem: 'must be an environment, a folder, or / for all environments' },
    );
  const { prefix } = wanted;
  // The label of an adoption limits the mirror to the environments of its store.
  if (isFolderScope(prefix) || prefix === current?.prefix || mirror.confirmPrefix || hasAdoptedStore(wanted)) return;
  throw invalid(
    'mirror.prefix',
    `also selects names such as ${prefix}-old. Use --scope ${shellWord(prefix)} for one environment, or --scope ${shellWord(`${prefix}/`)} for a folder. ` +
      'To keep the prefix, add --yes, or set confirmPrefix in a definition',
  );
}

function selectsAll({ prefix, labels }: MirrorDefinition): boolean {
  return prefix === '' && labels.length === 0;
}
