import type { MirrorDefinition } from './definition.ts';

/** A name template that starts with `/`, in two parts. */
export interface SlashTemplate {
  /** The fixed folders, such as `/` or `/prod/`. */
  readonly folder: string;
  /** The template for the names in that folder. */
  readonly rest: string;
}

/**
 * In Secrets Manager, `/prod/db` and `prod/db` are two secrets. A prefix never starts with `/` there, so only a template for the whole store
 * gives such names. Null for all other mirrors. Apply depends on this function.
 */
export function slashTemplateOf({ provider, options }: Pick<MirrorDefinition, 'provider' | 'options'>): SlashTemplate | null {
  if (provider !== 'aws-secrets-manager' || options.some(({ key, value }) => key === 'prefix' && value !== '')) return null;
  const template = options.find(({ key }) => key === 'name_template')?.value ?? '';
  const folder = /^\/(?:[A-Za-z0-9_.-]+\/)*/.exec(template)?.[0];
  return folder === undefined ? null : { folder, rest: template.slice(folder.length) };
}
