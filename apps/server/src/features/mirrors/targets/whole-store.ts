import { type MirrorDefinition, slashTemplateOf } from '@env-cli/mirroring';
import { optionOf } from '@env-cli/provider-common';

/** The folder that the prefix of a mirror to Secrets Manager would be with a `/` at its start. Null if no name template can have it. */
export function slashFolderOf(definition: MirrorDefinition): string | null {
  const folder = `/${optionOf(definition)('prefix')}`;
  const template = slashTemplateOf({ provider: definition.provider, options: [{ key: 'name_template', value: folder }] });
  return template?.folder === folder && !optionOf(definition)('name_template').startsWith('/') ? folder : null;
}

/** Moves the prefix of a mirror to Secrets Manager into its name template, as `folder`. Without a template, the caller must add one. */
export function forWholeStore(definition: MirrorDefinition, folder: string): MirrorDefinition {
  const { targetKey, options } = definition;
  return {
    ...definition,
    targetKey: targetKey.slice(0, targetKey.length - optionOf(definition)('prefix').length),
    options: options.map(({ key, value }) => {
      if (key === 'prefix') return { key, value: '' };
      return { key, value: key === 'name_template' ? `${folder}${value}` : value };
    }),
  };
}
