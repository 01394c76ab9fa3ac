import type { ChangeRequest, Protection } from '@env-cli/wire/messages';

/** Whether a write to these environments must be a request. An exemption counts only for the protection that lists it. */
export function needsRequest(
  protections: readonly Pick<Protection, 'scope' | 'exempt'>[],
  principal: string,
  names: readonly string[],
): boolean {
  return protections.some(
    ({ scope, exempt }) =>
      !exempt.includes(principal) &&
      names.some((name) => (scope === '' || scope.endsWith('/') ? name.startsWith(scope) : name === scope)),
  );
}

export interface RequestList {
  /** The newest one comes first. */
  readonly requests: readonly ChangeRequest[];
  readonly version: bigint;
  readonly readMs: number;
}

/** The version does not rise when a request becomes outdated, or when the rights of the user change. */
export const listAgeMsMax = 30_000;

/** Whether an unchanged version is enough to keep the list. */
export const isRecent = ({ readMs }: RequestList, nowMs: number): boolean => nowMs >= readMs && nowMs - readMs < listAgeMsMax;
