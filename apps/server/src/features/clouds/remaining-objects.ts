import { type MirrorDefinition, soleEnvironmentOf } from '@env-cli/mirroring';
import { optionOf } from '@env-cli/provider-common';
import { candidatesOf, targetWordsOf } from '@env-cli/provider-registry';
import { shellWord } from '@env-cli/support';

import type { OtherMirrors, ProposedMirror } from '../mirrors/proposed-mirror.ts';
import { fittingSample, isAdoptable, withLayout, type WithStore } from './store-layout.ts';

/** Maximum number of environments in which an object for a second mirror is sought. */
const environmentsMax = 20;
/** A label has the name of the mirror, which must stay valid with a suffix. */
const stemLengthMax = 46;

/** The command for a second mirror, which adopts the objects whose names do not fit the `surveyed` one. Empty if it would adopt nothing. */
export async function commandForRest(
  { namespace, definition: requested }: ProposedMirror,
  { surveyed, into }: { readonly surveyed: MirrorDefinition; readonly into: string },
  otherMirrors: OtherMirrors,
  withStore: WithStore,
): Promise<string> {
  const isFlat = optionOf(surveyed)('name_template') === '{variable}';
  const { adoption: _adoption, ...plain } = requested;
  const second = withLayout(plain, { layout: 'per-variable', template: isFlat ? '{environment}/{variable}' : '{variable}' });
  if (requested.prefix !== '' || otherMirrors.collide(surveyed, second) || otherMirrors.overlapOf(second) !== null) return '';
  const { managed = false, omittedPrefix = '' } = surveyed.adoption ?? {};
  const name = candidatesOf(`${surveyed.name.slice(0, stemLengthMax)}-${isFlat ? 'folders' : 'flat'}`).find(
    otherMirrors.isNameFree,
  );
  if (name === undefined || !(await adoptsAny(second, managed, withStore))) return '';
  const folder = soleEnvironmentOf(surveyed) === null ? omittedPrefix : into;
  return [
    ['env-cli', 'cloud', 'adopt', name],
    targetWordsOf(second),
    folder === '' ? [] : ['--into', folder],
    managed ? ['--adopt-managed'] : [],
    requested.regions === 'follow-home' ? ['--follow-home'] : [],
    ['-n', namespace],
  ]
    .flat()
    .map(shellWord)
    .join(' ');
}

function adoptsAny(definition: MirrorDefinition, adoptsManaged: boolean, withStore: WithStore): Promise<boolean> {
  return withStore(definition, async (objects, { provider }) => {
    const environments = new Set<string>();
    for await (const { environment } of objects(null, false)) {
      if (environment === null || environments.has(environment)) continue;
      for (const object of (await fittingSample(objects(environment, true), provider)).fitting)
        if (await isAdoptable(object, adoptsManaged)) return true;
      if (environments.add(environment).size === environmentsMax) break;
    }
    return false;
  });
}
