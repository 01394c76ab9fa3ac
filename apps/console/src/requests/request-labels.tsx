import type { ChangeRequest } from '@env-cli/wire/messages';
import type { ReactNode } from 'react';
import { Link } from 'wouter';

import { Tag } from '../controls/labels.tsx';
import { useOwnRegion } from '../regions/region-status.tsx';
import { statusOf } from './request-status.ts';

export function RequestLink({ number, title = 'Request' }: { readonly number: bigint; readonly title?: string }): ReactNode {
  return (
    <Link className="link" href={`/requests/${number}`}>
      {title} {String(number)}
    </Link>
  );
}

export function StateTag({ request }: { readonly request: ChangeRequest }): ReactNode {
  const { tone, title } = statusOf(request);
  return <Tag tone={tone}>{title}</Tag>;
}

/** Empty outside of a federation. */
export function useRegionNote(): string {
  const region = useOwnRegion();
  return region ? `This is the region ${region}. A request exists only in the home region of its environments.` : '';
}
