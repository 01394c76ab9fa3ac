import type { MirrorDefinition } from '@env-cli/mirroring';
import type { Mirror } from '@env-cli/wire';

import type { OtherMirrors } from '../mirrors/definitions/proposed-mirror.ts';
import { forWholeStore, slashFolderOf } from '../mirrors/targets/whole-store.ts';
import { findingOf, type LaidOut, type LayoutChoices, withBestLayout, type WithStore } from './store-layout.ts';

/**
 * Chooses the layout of a new mirror. For Secrets Manager, the prefix `/prod/` means `prod/`, and `/` means names without a `/` at their
 * start. If that finds nothing to adopt, the mirror takes the names that start with the prefix as it was written.
 */
export async function withBestNames(
  requested: MirrorDefinition,
  { mirror, ...choices }: LayoutChoices & { readonly mirror: Mirror | undefined },
  otherMirrors: OtherMirrors,
  withStore: WithStore,
): Promise<LaidOut> {
  const usual = await withBestLayout(requested, choices, otherMirrors, withStore);
  const [target, folder] = [mirror?.target?.provider, slashFolderOf(requested)];
  if (target?.case !== 'awsSecretsManager' || !target.value.prefix.startsWith('/') || folder === null) return usual;
  if (!otherMirrors.mayReadWholeStore) return usual;
  const isFree = ({ definition }: LaidOut): boolean => otherMirrors.overlapOf(definition) === null;
  const found = isFree(usual) ? await findingOf(usual.definition, choices.adoptsManaged, withStore) : 'nothing';
  // The plan for a whole store has the command for a second mirror.
  if (found === 'adoptable' && folder === '/') return usual;
  const whole = forWholeStore(requested, folder);
  if (found === 'adoptable') {
    const note = `Other secrets start with ${folder}. To adopt them too, repeat this adoption afterwards with another name for the mirror.`;
    return (await hasObjectsIn(whole, folder, withStore)) ? { ...usual, notes: [...usual.notes, note] } : usual;
  }
  const slashed = await withBestLayout(whole, { ...choices, folder }, otherMirrors, withStore);
  const other = await findingOf(slashed.definition, choices.adoptsManaged, withStore);
  // Even an obstacle or an overlap says more than an empty plan.
  return (found === 'nothing' ? other !== 'nothing' : other === 'adoptable' && isFree(slashed)) ? slashed : usual;
}

/** Reads no values, because the members may lack the permission for this folder. */
function hasObjectsIn(whole: MirrorDefinition, folder: string, withStore: WithStore): Promise<boolean> {
  const options = [
    ...whole.options.filter(({ key }) => key !== 'name_template'),
    { key: 'name_template', value: `${folder}{environment}` },
  ];
  return withStore({ ...whole, layout: 'blob', options }, async (objects) => {
    for await (const object of objects(null, false)) if ((await object.stamps()).length === 0) return true;
    return false;
  });
}
