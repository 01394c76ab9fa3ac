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
 * freeze ends with its key.
 */
export function usePreview(key: string, build: (() => PreviewedWrite | Promise<PreviewedWrite>) | null): Preview {
  const [frozenKey, setFrozenKey] = useState<string | null>(null);
  const freezes = frozenKey === key;
  const { data, error, isLoading, refetch } = useQuery({
    queryKey: ['effects', key, freezes, build === null],
    queryFn: async ({ signal }) =>
      api.environments.preview({ write: requestOf({ ...(await build!()), conditions: [], reason: '', freezes }) }, { signal }),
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

/** Why a dialog cannot send its write yet, or null. */
export function obstacleOf({ isLoading, isRefused }: Preview): string | null {
  if (isLoading) return 'Checking the effect…';
  return isRefused ? 'The cluster would refuse this.' : null;
}
