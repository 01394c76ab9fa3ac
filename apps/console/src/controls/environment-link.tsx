import type { ReactNode } from 'react';
import { Link } from 'wouter';

import { useMissingRight } from '../api/identity.ts';
import { routeOf } from '../base/place.ts';
import { closeDialog } from './dialog.tsx';

/** The name of an environment. It is a link if the user can read the environment. */
export function EnvironmentLink({ name, tab }: { readonly name: string; readonly tab?: string }): ReactNode {
  if (useMissingRight()('read', name) !== null) return <code>{name}</code>;
  return (
    <Link className="name link" href={routeOf(name, tab === undefined ? {} : { tab })} onClick={closeDialog}>
      {name}
    </Link>
  );
}
