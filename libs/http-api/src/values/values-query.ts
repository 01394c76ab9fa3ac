import { type ExportFormat, exportFormats } from '@env-cli/formats';
import { Consistency, View } from '@env-cli/wire';

import { type Failure, refusal } from '../failure.ts';
import { valuesPath, waitForm, waitMsOf } from './values-contract.ts';

export interface ValuesQuery {
  readonly namespace: string;
  readonly name: string;
  /** Null for all variables. */
  readonly variable: string | null;
  readonly format: ExportFormat;
  readonly options: { readonly view: View; readonly consistency: Consistency; readonly revision: bigint };
  readonly waitMs: number;
}

const parameterNames = ['format', 'variable', 'namespace', 'revision', 'consistency', 'secrets', 'wait'];
const levels = { strong: Consistency.STRONG, eventual: Consistency.EVENTUAL, default: Consistency.UNSPECIFIED } as const;

/** The backend checks the names. */
export function valuesQueryOf(path: string, query: string): ValuesQuery {
  const parameters = new URLSearchParams(query);
  // A misspelt request for one variable must not return all secrets.
  for (const [key, value] of parameters) {
    if (!parameterNames.includes(key)) throw invalid('each parameter', `one of ${parameterNames.join(', ')}`);
    if (value === '' || parameters.getAll(key).length > 1) throw invalid(key, 'set once, and not be empty');
  }
  const oneOf = <const Word extends string>(key: string, words: readonly Word[]): Word | undefined => {
    const word = words.find((each) => each === parameters.get(key));
    if (word === undefined && parameters.has(key)) throw invalid(key, `one of ${words.join(', ')}`);
    return word;
  };
  if (parameters.has('variable') && parameters.has('format')) throw invalid('format', 'absent if variable is set');
  if (parameters.has('revision') && parameters.has('wait')) throw invalid('wait', 'absent if revision is set');
  const revision = parameters.get('revision') ?? '0';
  if (!/^\d{1,15}$/.test(revision)) throw invalid('revision', 'a whole number');
  const waitMs = waitMsOf(parameters.get('wait') ?? '0');
  if (waitMs === null) throw invalid('wait', waitForm);
  return {
    namespace: parameters.get('namespace') ?? '',
    // Generated clients encode the slashes of a name.
    name: path.slice(valuesPath.length).replaceAll(/%2F/gi, '/'),
    variable: parameters.get('variable'),
    format: oneOf('format', exportFormats) ?? 'json',
    options: {
      view: oneOf('secrets', ['include', 'omit']) === 'omit' ? View.MASKED : View.FULL,
      consistency: levels[oneOf('consistency', ['strong', 'eventual']) ?? 'default'],
      revision: BigInt(revision),
    },
    waitMs,
  };
}

function invalid(key: string, form: string): Failure {
  return refusal('INVALID_FIELD', `${key}: must be ${form}`);
}
