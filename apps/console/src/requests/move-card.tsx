import type { Change, Move } from '@env-cli/wire/messages';
import type { ReactNode } from 'react';

import { counted } from '../base/wording.ts';
import { EnvironmentLink } from '../controls/environment-link.tsx';
import { Tag } from '../controls/labels.tsx';
import { DifferenceList } from '../values/difference-list.tsx';

interface MoveCardProps {
  readonly move: Move;
  readonly deleted: Change | undefined;
  readonly created: Change | undefined;
}

const byName = (change: Change | undefined) => new Map(change?.variables.map((each) => [each.name, each]));

/** A move as one line, with all that the new environment has in another way than the old one. */
export function MoveCard({ move: { oldName, newName, differing, uncompared }, deleted, created }: MoveCardProps): ReactNode {
  const [old, moved] = [byName(deleted), byName(created)];
  const variables = [...differing, ...uncompared].map((name) => ({
    name,
    before: old.get(name)?.before,
    after: moved.get(name)?.after,
  }));
  const { labelsBefore = {}, linksBefore } = deleted ?? {};
  return (
    <div className="change">
      <div className="change-head line">
        <span>
          Moves <EnvironmentLink name={oldName} /> to <code className="name">{newName}</code>
        </span>
        {variables.length === 0 && <Tag tone="good">{counted(moved.size, 'variable')}, all unchanged</Tag>}
        {differing.length > 0 && <Tag tone="warn">{counted(differing.length, 'variable differs', 'variables differ')}</Tag>}
        {uncompared.length > 0 && <Tag tone="warn">{counted(uncompared.length, 'secret')} not compared</Tag>}
      </div>
      <DifferenceList differences={{ ...created, labelsBefore, linksBefore, variables }} showsAll />
    </div>
  );
}
