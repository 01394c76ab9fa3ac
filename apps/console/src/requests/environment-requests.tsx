import { ShieldCheck } from 'lucide-react';
import type { ReactNode } from 'react';
import { Link } from 'wouter';

import { useMissingRight } from '../api/identity.ts';
import { problemOf } from '../api/problem.ts';
import { useProtections } from '../api/protections.ts';
import { useRequests } from '../api/requests.ts';
import { authorOf, counted } from '../base/wording.ts';
import { useApproval } from './approval.tsx';
import { RequestLink, StateTag } from './request-labels.tsx';

const requestsShownMax = 3;

/** The protection of an environment, and its open requests. A scheduled request needs no protection. */
export function EnvironmentRequests({ name }: { readonly name: string }): ReactNode {
  const [isProtected, isRequest] = [useProtections([name]).length > 0, useApproval([name])().isRequest];
  const { data, error } = useRequests({ scope: name });
  const canWrite = useMissingRight()('write', name) === null;
  const requests = data?.requests ?? [];
  const { reason, metadata } = error === null ? {} : problemOf(error);
  if (!isProtected && requests.length === 0) return null;
  return (
    <div className="protection stack tight" role="group" aria-label="Protection and requests">
      {isProtected && (
        <p className={reason !== 'NOT_HOME' && canWrite && isRequest ? 'line usual' : 'line'}>
          <ShieldCheck />
          <span className="grow">
            <strong>Protected.</strong>{' '}
            {reason === 'NOT_HOME'
              ? `Changes need an approval. Submit and review requests in the console of its home region ${metadata!['home']}.`
              : !canWrite
                ? 'To propose a change, ask for the role editor. With it, your changes here become requests, which need an approval.'
                : isRequest
                  ? 'Changes need an approval.'
                  : 'You are exempt, so your changes need no approval.'}
          </span>
        </p>
      )}
      {requests.slice(0, requestsShownMax).map((request) => (
        <p key={request.number} className="line">
          <RequestLink number={request.number} />
          <StateTag request={request} />
          <span className="muted clipped grow">
            {authorOf(request.author)} {request.reason && <q>{request.reason}</q>}
          </span>
        </p>
      ))}
      {requests.length > requestsShownMax && (
        <Link className="link" href="/requests">
          {counted(requests.length - requestsShownMax, 'more open request')}
        </Link>
      )}
    </div>
  );
}
