import { Code, ConnectError } from '@connectrpc/connect';
import type { PreviewResponse } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';

import { api } from './clients.ts';
import { isTemporary, problemOf } from './problem.ts';
import { requestOf, type Write } from './write.ts';

export type PreviewedWrite = Pick<Write, 'operations' | 'home' | 'atomic'>;

export interface Preview {
  readonly result: PreviewResponse | undefined;
  readonly isLoading: boolean;
  readonly error: Error | null;
  /** Whether the write itself would fail with the error. After other errors, its effect is only unknown. */
  readonly isRefused: boolean;
  readonly retry: () => void;
  readonly canFreeze: boolean;
  /** Whether the user has chosen to freeze the dependents that refuse the write. */
  readonly freezes: boolean;
  readonly setFreezes: (freezes: boolean) => void;
}

const refusalCodes = new Set([Code.InvalidArgument, Code.FailedPrecondition]);

/**
 * Tries a write without applying it. `key` stands for the write and for the state on screen, and must contain no value. The choice to
 * freeze ends with its key. With `warningsOnly`, a restore needs no right `reveal`, and the result has no changes.
 */
export function usePreview(
  key: string,
  build: (() => PreviewedWrite | Promise<PreviewedWrite>) | null,
  { warningsOnly = false } = {},
): Preview {
  const [frozenKey, setFrozenKey] = useState<string | null>(null);
  const freezes = frozenKey === key;
  const { data, error, isLoading, refetch } = useQuery({
    queryKey: ['effects', key, freezes, warningsOnly, build === null],
    queryFn: async ({ signal }) =>
      api.environments.preview(
        { write: requestOf({ ...(await build!()), conditions: [], reason: '', freezes }), warningsOnly },
        { signal },
      ),
    enabled: build !== null,
    refetchOnWindowFocus: false,
    structuralSharing: false,
  });
  return {
    result: error === null ? data : undefined,
    isLoading,
    error,
    isRefused: error instanceof ConnectError && refusalCodes.has(error.code) && !isTemporary(error),
    retry: () => void (build !== null && refetch()),
    canFreeze: freezes || (error !== null && problemOf(error).metadata['dependent'] === 'true'),
    freezes,
    setFreezes: (chosen) => setFrozenKey(chosen ? key : null),
  };
}

/** A member waits up to 3 s for a silent peer or region. */
const warningsWaitMsMax = 5_000;

/** Follows only a successful write, because a refused one reports the cause itself. */
export const uncheckedNotice = 'The change was not checked for warnings, because its preview failed.';

/** The warnings of a write whose preview is not on screen. Null after a failure, which stops no write. */
export function readWarnings({ operations, home }: PreviewedWrite, freezes = false): Promise<readonly string[] | null> {
  const write = requestOf({ operations, home, conditions: [], reason: '', freezes });
  return api.environments.preview({ write }, { timeoutMs: warningsWaitMsMax }).then(
    ({ consequences }) => consequences?.notes ?? [],
    () => null,
  );
}

/** Why a dialog cannot send its write yet, or null. */
export function obstacleOf({ isLoading, isRefused }: Preview): string | null {
  if (isLoading) return 'Checking the effect…';
  return isRefused ? 'The cluster would refuse this.' : null;
}
