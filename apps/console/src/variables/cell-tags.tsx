import type { CellRelation } from '@env-cli/editing';
import { MessageSquare } from 'lucide-react';
import type { ReactNode } from 'react';

import { folderOf, lastSegmentOf } from '../base/place.ts';
import { formatDay } from '../base/wording.ts';
import { FindingTag } from '../checks/findings.tsx';
import { Tag } from '../controls/labels.tsx';
import { toneOfState } from '../editing/change-state.ts';
import { typeName } from '../values/difference.tsx';
import { type Cell, columnTitle } from './cell.ts';

export function PropertyTags({ cell }: { readonly cell: Cell }): ReactNode {
  const { variable, finding } = cell;
  return (
    variable && (
      <>
        {variable.comment && (
          <small className="comment" title={variable.comment}>
            <MessageSquare />
            <span className="clipped">{variable.comment}</span>
          </small>
        )}
        {finding && <FindingTag finding={finding} />}
        {variable.expireTime && <Tag>until {formatDay(variable.expireTime.seconds)}</Tag>}
        {variable.type !== 0 && <Tag>{typeName(variable.type)}</Tag>}
        <OriginTag cell={cell} />
      </>
    )
  );
}

/** A column of the matrix has space for one tag, so this is the most important one. */
export function ComparisonTag({
  cell,
  relation,
  row,
}: {
  readonly cell: Cell;
  readonly relation: CellRelation;
  readonly row: readonly Cell[];
}): ReactNode {
  const { state, finding, variable } = cell;
  if (state !== undefined) return <Tag tone={toneOfState[state]}>{state}</Tag>;
  if (finding !== undefined) return <FindingTag finding={finding} />;
  if (relation.kind === 'reused-secret')
    return <Tag tone="warn">same as {columnTitle(row[relation.column]!.environment, row)}</Tag>;
  if (variable?.origin !== undefined) return <OriginTag cell={cell} />;
  return relation.kind === 'not-compared' && <Tag>not compared</Tag>;
}

function OriginTag({ cell: { environment, variable, parent } }: { readonly cell: Cell }): ReactNode {
  const source = variable?.origin ?? parent;
  return (
    source && (
      <Tag title={source}>
        {variable?.origin === undefined ? 'overrides' : 'from'}{' '}
        {folderOf(source) === folderOf(environment.name) ? lastSegmentOf(source) : source}
      </Tag>
    )
  );
}
