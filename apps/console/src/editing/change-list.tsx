import { keyOf, type PendingChange } from '@env-cli/editing';
import { type ReactNode, useState } from 'react';
import { Link } from 'wouter';

import type { Shown } from '../api/environments.ts';
import { routeOf } from '../base/place.ts';
import { useStore } from '../base/store.ts';
import { counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Tag } from '../controls/labels.tsx';
import { ChangeCard } from './change-card.tsx';
import { stateOf } from './change-state.ts';
import type { PendingPreview } from './pending-preview.ts';
import { saving } from './pending.ts';

const cardsPerPage = 50;

interface ChangeListProps {
  readonly name: string;
  readonly changes: readonly PendingChange[];
  readonly present: Shown | undefined;
  readonly action: ReactNode;
  readonly preview: PendingPreview;
}

const needsWork = ({ state, violation }: { readonly state: string; readonly violation: string | undefined }): boolean =>
  state === 'Conflict' || violation !== undefined;

/** The pending changes of one environment, with conflicts and wrong values first. */
export function ChangeList({ name, changes, present, action, preview }: ChangeListProps): ReactNode {
  const [count, setCount] = useState(cardsPerPage);
  const sent = useStore(saving);
  const cards = changes
    .map((change) => ({
      change,
      state: stateOf(change, present, sent),
      result: preview.results.get(keyOf(change)),
      violation: preview.violations.get(keyOf(change)),
    }))
    .toSorted((one, other) => Number(needsWork(other)) - Number(needsWork(one)));
  return (
    <div className="stack tight">
      <div className="line">
        <h3 className="grow note">
          <Link href={routeOf(name)}>{name}</Link> {present?.modifyRevision === 0n && <Tag tone="good">new</Tag>}
        </h3>
        {action}
      </div>
      <ul className="stack tight">
        {cards.slice(0, count).map((card) => (
          <ChangeCard key={keyOf(card.change)} {...card} present={present} />
        ))}
      </ul>
      {cards.length > count && (
        <Button onClick={() => setCount(count * 4)}>Show more of {counted(cards.length, 'change')}</Button>
      )}
    </div>
  );
}
