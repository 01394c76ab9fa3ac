import { defaultLimits, getEnvironment } from '@env-cli/environments';
import { VariableFinder } from '@env-cli/keyspace';
import { equalBytes } from '@env-cli/support';
import { type CompareSecretsRequest, CompareSecretsResponseSchema, SecretMatch } from '@env-cli/wire';

import { invalid } from '../../calls/errors/refusal.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { environmentName, namespaceOf, variableName } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { keyedHash } from '../../calls/secrets/keyed-hash.ts';
import type { SealedValues } from '../../calls/secrets/sealed-values.ts';
import type { Opened } from '../../calls/secrets/sealing-keys.ts';
import { plaintextOf } from '../../calls/secrets/secrets.ts';

/** Validates the request and returns the value of each candidate. */
export async function candidateValuesOf(
  request: CompareSecretsRequest,
  values: SealedValues,
  deadline: number,
): Promise<Opened[]> {
  const { candidates } = request;
  const { variablesMax } = defaultLimits;
  if (candidates.length > variablesMax)
    throw invalid('candidates', `can contain at most ${variablesMax} values, not ${candidates.length}`);
  if (new Set(candidates.map(({ name }) => name)).size < candidates.length)
    throw invalid('candidates', 'must name each variable once');
  const namespace = namespaceOf(request);
  const environment = environmentName(request.name, 'name');
  const sealed = candidates.flatMap(({ name, content }, at) => {
    const variable = variableName(name, `candidates[${at}].name`);
    if (content.case === undefined) throw invalid(`candidates[${at}]`, 'must contain value or sealed');
    return content.case === 'sealed' ? [{ place: { namespace, environment, variable }, sealed: content.value }] : [];
  });
  const opened = await values.open(sealed, 'candidates', deadline);
  let next = 0;
  return candidates.map(({ content }) => (content.case === 'value' ? { value: content.value } : opened[next++]!));
}

/**
 * Creates the response to `CompareSecrets`. Anyone can seal a guess, so a result depends on a value only if the caller has the
 * right `reveal`.
 */
export function respondToCompareSecrets(snapshot: Snapshot, request: CompareSecretsRequest, values: readonly Opened[]): Encoded {
  const place = { namespace: namespaceOf(request), name: request.name };
  const found = getEnvironment(snapshot.tables, { ...place, revision: null });
  const variables = found.kind === 'found' ? new VariableFinder(found.environment) : null;
  const mayCompare = snapshot.rights.allows('reveal', place);
  const hashKey = snapshot.secrets.hashKeyIn(snapshot.tables);
  const results = request.candidates.map(({ name }, at) => {
    const candidate = values[at]!;
    if ('problem' in candidate) return { name, match: SecretMatch.INVALID, problem: candidate.problem };
    const stored = variables?.find(name) ?? null;
    if (stored === null || !stored.secret) return { name, match: SecretMatch.DIFFERENT };
    if (!mayCompare) return { name, match: SecretMatch.HIDDEN };
    const isEqual = equalBytes(
      stored.isTemplate
        ? keyedHash(hashKey, plaintextOf(snapshot.secrets, { ...place, environment: place.name }, stored))
        : stored.hash!,
      keyedHash(hashKey, Buffer.from(candidate.value)),
    );
    return { name, match: isEqual ? SecretMatch.EQUAL : SecretMatch.DIFFERENT };
  });
  return responseOf(CompareSecretsResponseSchema, snapshot.header, { results });
}
