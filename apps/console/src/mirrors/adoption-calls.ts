import { Code, ConnectError } from '@connectrpc/connect';
import { adoptionCallMsMax, type AdoptionCalls } from '@env-cli/adoption';

import { api } from '../api/clients.ts';
import { isTemporary, problemOf } from '../api/problem.ts';
import { allPages, pollMs } from '../api/queries.ts';
import { pause } from '../base/browser-state.ts';
import { namespace } from '../base/place.ts';

/** Enough for the election of a leader. */
const attemptsMax = 3;

/** The calls of an adoption over HTTP. After `signal`, no further one starts, and a running read ends. */
export function adoptionCalls(signal: AbortSignal): AdoptionCalls {
  const repeated = async <Response>(call: () => Promise<Response>): Promise<Response> => {
    signal.throwIfAborted();
    for (let attempt = 1; ; attempt++) {
      try {
        return await call();
      } catch (error) {
        const isLate = error instanceof ConnectError && error.code === Code.DeadlineExceeded;
        if (attempt === attemptsMax || isLate || signal.aborted || !isTemporary(error)) throw error;
        await pause(pollMs);
        if (signal.aborted) throw error;
      }
    }
  };
  // A write is not cancelled, because its outcome would be unknown.
  const write = { timeoutMs: adoptionCallMsMax };
  const read = { ...write, signal };
  return {
    survey: (request) => repeated(() => api.clouds.survey(request, read)),
    adopt: (request) => repeated(() => api.clouds.adopt(request, request.apply ? write : read)),
    selectedBy: async ({ prefix, selector }) => {
      const pages = await allPages((pageToken) =>
        repeated(() => api.environments.list({ namespace, prefix, selector, namesOnly: true, pageToken })),
      );
      return pages.flatMap(({ environments }) => environments.map(({ name }) => name));
    },
    test: (definition) => repeated(() => api.mirrors.test({ namespace, name: definition.name, definition }, write)),
    create: (mirror) => api.mirrors.create({ mirror }),
    update: (mirror) => repeated(() => api.mirrors.update({ mirror })),
    retry: ({ name }) => api.mirrors.retry({ namespace, name }),
    refusalOf: (error) =>
      error instanceof ConnectError
        ? { code: Code[error.code].replaceAll(/\B[A-Z]/g, '_$&').toUpperCase(), message: problemOf(error).message }
        : null,
  };
}
