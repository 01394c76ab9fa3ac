import type { Operation, WriteBody } from '@env-cli/environments';
import { sha256 } from '@env-cli/support';

/**
 * Lets each new value of a hidden secret count as a change. A preview leaves no trace, so a caller without the right `reveal` could
 * otherwise test guesses with it. The result must never be proposed.
 */
export function withBlindInputs(body: WriteBody, isHidden: (environment: string, variable: string) => boolean): WriteBody {
  const blinded = (operation: Operation): Operation => {
    if (!('variables' in operation) || operation.kind === 'unset') return operation;
    const variables = operation.variables.map((input) =>
      input.hash !== null && input.facts?.isKept !== true && isHidden(operation.environment, input.name)
        ? { ...input, hash: sha256(input.hash).subarray(0, input.hash.length) }
        : input,
    );
    return { ...operation, variables };
  };
  return { ...body, operations: body.operations.map(blinded) };
}
