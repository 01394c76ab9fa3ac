import { InvalidTarget } from '@env-cli/provider-common';
import { TargetAdapters, targetKinds } from '@env-cli/provider-registry';

import { invalid } from '../../../calls/errors/refusal.ts';

/** The adapters of all mirror providers. */
export const targetAdapters = await TargetAdapters.load(targetKinds);

/** Runs `convert`. Throws the refusal of the API for an invalid target. */
export function refusingInvalidTarget<T>(convert: () => T): T {
  try {
    return convert();
  } catch (error) {
    throw refusalOf(error);
  }
}

/** The refusal of the API for an invalid target; any other error as it is. */
export function refusalOf(error: unknown): unknown {
  return error instanceof InvalidTarget ? invalid(`mirror.target.${error.field}`, error.message, error.inForm) : error;
}
