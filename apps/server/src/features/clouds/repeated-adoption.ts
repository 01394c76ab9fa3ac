import { optionOf } from '@env-cli/provider-common';
import { shellWord } from '@env-cli/support';
import type { CloudsSurveyRequest } from '@env-cli/wire';

import { invalid } from '../../calls/errors/refusal.ts';
import type { ProposedMirror } from '../mirrors/definitions/proposed-mirror.ts';

/** An existing mirror keeps its definition. Refuses a request for another one, which would adopt other objects than the caller expects. */
export function requireSameChoices(
  { definition: requested, current }: ProposedMirror,
  { into, keepLayout }: CloudsSurveyRequest,
): void {
  if (current === null) return;
  const { name, prefix, layout, regions, adoption } = current.definition;
  const fixed = `differs from the existing mirror ${name}: omit it, or release the mirror first`;
  if (into !== '' && ![into, `${into}/`, `${into}${name}`].includes(adoption?.omittedPrefix ?? '')) throw invalid('into', fixed);
  if (keepLayout && requested.layout !== layout) throw invalid('layout', fixed);
  if (!['', optionOf(current.definition)('name_template')].includes(optionOf(requested)('name_template')))
    throw invalid('name_template', fixed);
  if (requested.regions !== undefined && requested.regions !== regions) throw invalid('mirror.regions', fixed);
  if (!requested.prefix.startsWith(prefix) && !(adoption?.omittedPrefix ?? '').startsWith(requested.prefix))
    throw invalid(
      'mirror.prefix',
      `is outside of ${prefix}: first choose one that covers both, with 'env-cli mirror update ${shellWord(name)} --scope FOLDER'`,
    );
}
