import { type MirrorDefinition, mirrorsCollide, slashTemplateOf, soleEnvironmentOf } from '@env-cli/mirroring';
import { optionOf } from '@env-cli/provider-common';
import { candidatesOf, targetWordsOf } from '@env-cli/provider-registry';
import { shellWord } from '@env-cli/support';

import type { OtherMirrors, ProposedMirror } from '../mirrors/definitions/proposed-mirror.ts';
import { forWholeStore, slashFolderOf } from '../mirrors/targets/whole-store.ts';
import { findingOf, layoutsOf, withBestLayout, type WithStore } from './store-layout.ts';

/** A label has the name of the mirror, which must stay valid with a suffix. */
const stemLengthMax = 46;

/**
 * The command for a second mirror, which adopts objects whose names do not fit the `surveyed` one. Empty if it would adopt nothing.
 * Its own plan has the command for a third one.
 */
export async function commandForRest(
  { namespace, definition: requested }: ProposedMirror,
  { surveyed, into }: { readonly surveyed: MirrorDefinition; readonly into: string },
  otherMirrors: OtherMirrors,
  withStore: WithStore,
): Promise<string> {
  const second = requested.prefix === '' ? await secondMirrorOf(requested, surveyed, otherMirrors, withStore) : null;
  if (second === null) return '';
  const { managed = false, omittedPrefix = '' } = surveyed.adoption ?? {};
  const stem = surveyed.name.slice(0, stemLengthMax);
  const name = candidatesOf(`${stem}-${suffixOf(second, surveyed)}`).find(otherMirrors.isNameFree);
  if (name === undefined) return '';
  const outer = soleEnvironmentOf(surveyed) === null ? omittedPrefix : into;
  const folder = (await sharesEnvironment(second, withStore)) ? `${outer.replace(/[^/]$/, '$&/')}${name}/` : outer;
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

async function secondMirrorOf(
  { adoption: _adoption, options, ...requested }: MirrorDefinition,
  surveyed: MirrorDefinition,
  { overlapOf }: OtherMirrors,
  withStore: WithStore,
): Promise<MirrorDefinition | null> {
  const plain = { ...requested, options: options.filter(({ key }) => key !== 'name_template') };
  const own = slashTemplateOf(surveyed)?.folder ?? '';
  const base = own === '' ? plain : forWholeStore(plain, own);
  const isWholeStore = slashFolderOf(base) === '/' && ['', '/'].includes(own);
  const adoptsManaged = surveyed.adoption?.managed ?? false;
  const isFree = (each: MirrorDefinition): boolean => !mirrorsCollide(surveyed, each) && overlapOf(each) === null;
  for (const folder of isWholeStore ? [own, own === '' ? '/' : ''] : [own]) {
    const free = layoutsOf(base, folder).filter(isFree);
    // Only a sample shows whether JSON objects prevail. It can miss the names that are sought, so the other layouts follow.
    const best = free.some(({ layout }) => layout === 'blob')
      ? [(await withBestLayout(base, { keepsLayout: false, adoptsManaged, folder }, { overlapOf }, withStore)).definition]
      : [];
    for (const each of [...best, ...free.filter(({ layout }) => layout !== 'blob')])
      if (isFree(each) && (await findingOf(each, adoptsManaged, withStore)) === 'adoptable') return each;
  }
  return null;
}

/** Whether an environment of a mirror also has secrets whose names differ in the `/` at their start. Two mirrors would write each other's. */
async function sharesEnvironment(definition: MirrorDefinition, withStore: WithStore): Promise<boolean> {
  const isSlashed = slashTemplateOf(definition)?.folder === '/';
  if (!isSlashed && slashFolderOf(definition) !== '/') return false;
  return await withStore(definition, async (objects) => {
    const [own, others] = [new Set<string | null>(), new Set<string>()];
    for await (const { key, environment } of objects(null, false)) {
      const name = key.replace(/^\//, '');
      if (key.startsWith('/') === isSlashed) own.add(environment);
      else others.add(name).add(name.replace(/\/[^/]*$/, ''));
    }
    return [...others].some((name) => own.has(name));
  });
}

function suffixOf(second: MirrorDefinition, surveyed: MirrorDefinition): string {
  const slash = slashTemplateOf(second);
  if (slash !== null && slashTemplateOf(surveyed) === null) return 'slash';
  if (second.layout === 'blob') return 'json';
  return (slash?.rest ?? optionOf(second)('name_template')) === '{variable}' ? 'flat' : 'folders';
}
