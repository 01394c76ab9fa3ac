import { timestampDate } from '@bufbuild/protobuf/wkt';
import type { CellRelation } from '@env-cli/editing';
import type { TemporaryValue } from '@env-cli/wire/messages';
import { MessageSquare } from 'lucide-react';
import type { ReactNode } from 'react';

import { useNow } from '../base/browser-state.ts';
import { folderOf, lastSegmentOf } from '../base/place.ts';
import { authorOf, formatDay, formatRelative, formatTime } from '../base/wording.ts';
import { FindingTag } from '../checks/findings.tsx';
import { Tag } from '../controls/labels.tsx';
import { toneOfState } from '../editing/change-state.ts';
import { typeName } from '../values/difference.tsx';
import { type Cell, columnTitle } from './cell.ts';

export function PropertyTags({ cell }: { readonly cell: Cell }): ReactNode {
  const { variable, finding, temporary } = cell;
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
        {temporary && <TemporaryTag value={temporary} />}
        {variable.expireTime && !temporary && <Tag>until {formatDay(variable.expireTime.seconds)}</Tag>}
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
  const { state, finding, variable, temporary } = cell;
  if (state !== undefined) return <Tag tone={toneOfState[state]}>{state}</Tag>;
  if (finding !== undefined) return <FindingTag finding={finding} />;
  if (temporary !== undefined) return <TemporaryTag value={temporary} />;
  if (relation.kind === 'reused-secret')
    return <Tag tone="warn">same as {columnTitle(row[relation.column]!.environment, row)}</Tag>;
  if (variable?.origin !== undefined) return <OriginTag cell={cell} />;
  return relation.kind === 'not-compared' && <Tag>not compared</Tag>;
}

const endIntervalMs = 10_000;

function TemporaryTag({ value: { endTime, principal, removes, problem } }: { readonly value: TemporaryValue }): ReactNode {
  const end = timestampDate(endTime!);
  const leftMs = end.getTime() - useNow(endIntervalMs);
  const then =
    problem !== '' ? `cannot return, because ${problem}` : removes ? 'is removed' : 'returns to its earlier definition';
  return (
    <Tag tone="warn" title={`A temporary value of ${authorOf(principal)}. On ${formatTime(end)}, the variable ${then}.`}>
      temporary, {leftMs <= -60_000 ? 'overdue' : `ends ${leftMs < 60_000 ? 'soon' : formatRelative(leftMs)}`}
    </Tag>
  );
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
