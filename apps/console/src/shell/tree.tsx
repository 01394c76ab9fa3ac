import { ChevronDown, ChevronRight } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import { Link, useLocation } from 'wouter';

import { useFolder } from '../api/environments.ts';
import { lastSegmentOf, nameIn, routeOf } from '../base/place.ts';
import { useStore } from '../base/store.ts';
import { Button } from '../controls/button.tsx';
import { Tag } from '../controls/labels.tsx';
import { Failure, More, Skeleton } from '../controls/states.tsx';
import { pending } from '../editing/pending.ts';

/** One folder of the tree. Only open folders are loaded. */
export function Tree({ prefix }: { readonly prefix: string }): ReactNode {
  const { query, folders, environments } = useFolder(prefix);
  const current = nameIn(useLocation()[0]);
  const changes = Map.groupBy(useStore(pending).values(), ({ environment }) => environment);
  if (query.data === undefined)
    return query.isFetching ? <Skeleton rows={2} /> : <Failure error={query.error} retry={query.refetch} />;
  return (
    <>
      <ul className="tree">
        {folders.map((name) => (
          <Branch key={name} name={name} current={current} />
        ))}
        {environments.map((name) => (
          <li key={name}>
            <Link className="entry" title={name} href={routeOf(name)} aria-current={name === current && 'page'}>
              <span className="clipped grow">{lastSegmentOf(name)}</span>
              {changes.has(name) && <Tag tone="accent">{changes.get(name)!.length} pending</Tag>}
            </Link>
          </li>
        ))}
        {folders.length + environments.length === 0 && !query.hasNextPage && <li className="entry note">No environments</li>}
      </ul>
      <More query={query} />
    </>
  );
}

function Branch({ name, current }: { readonly name: string; readonly current: string }): ReactNode {
  const [choice, choose] = useState({ isOpen: false, at: '' });
  // The way to the current page is open, unless the user has closed it on this page.
  const isOpen = choice.isOpen || (current.startsWith(name) && choice.at !== current);
  return (
    <li className="branch">
      <Button
        look="quiet"
        icon={isOpen ? ChevronDown : ChevronRight}
        label={`Entries of ${name}`}
        aria-expanded={isOpen}
        onClick={() => choose({ isOpen: !isOpen, at: current })}
      />
      <Link className="entry" title={name} href={routeOf(name)} aria-current={name === current && 'page'}>
        <span className="clipped">{lastSegmentOf(name)}</span>
      </Link>
      {isOpen && <Tree prefix={name} />}
    </li>
  );
}
