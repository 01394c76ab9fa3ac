import type { Client, Environment, Variable } from '@env-cli/client';

/**
 * The variables of an environment whose values end by themselves, also inherited ones. It asks only if a variable has an expiry. `unknown`
 * has those for which the cluster gives no answer: at a copy, or for an origin that the caller cannot read.
 */
export async function temporaryNamesOf(
  { requests }: Client,
  { name: own, variables }: Environment,
): Promise<{ readonly temporary: ReadonlySet<string>; readonly unknown: readonly Variable[] }> {
  const [temporary, unknown]: [Set<string>, Variable[]] = [new Set(), []];
  const expiring = variables.filter(({ expireTime }) => expireTime !== undefined);
  for (const scope of new Set(expiring.map(({ origin }) => origin ?? own))) {
    const candidates = expiring.filter(({ origin }) => (origin ?? own) === scope);
    try {
      for await (const { variable, endTime } of requests.temporaryValues({ scope }))
        if (candidates.some(({ name, expireTime }) => name === variable && expireTime!.getTime() === endTime.getTime()))
          temporary.add(variable);
    } catch {
      unknown.push(...candidates);
    }
  }
  return { temporary, unknown };
}
