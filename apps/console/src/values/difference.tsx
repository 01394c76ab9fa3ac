import type { SeenVariable } from '@env-cli/editing';
import { type VariableChange, VariableType } from '@env-cli/wire/messages';
import { diffLines } from 'diff';
import { memo, type ReactNode, useState } from 'react';

import { counted, enumName, formatBytes } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Tag } from '../controls/labels.tsx';
import { Mask, Value } from './value.tsx';

/** Above this number of changed lines, both values are shown as a whole. */
const changedLinesMax = 200;
const equalLinesMax = 3;
const variablesPerPage = 20;

export const typeName = (type: number): string => (type === VariableType.UNSPECIFIED ? 'none' : enumName(VariableType, type));

export function MaskedValue({ variable }: { readonly variable: SeenVariable | undefined }): ReactNode {
  if (variable === undefined) return <span className="muted">not set</span>;
  if (!variable.secret && variable.value !== undefined) return <Value value={variable.value} isBlock />;
  return (
    <span>
      {variable.secret && <Mask />} <code className="muted">{formatBytes(variable.valueBytes)}</code>
    </span>
  );
}

const sides = { before: ['bad', '-'], after: ['good', '+'], equal: ['', ' '] } as const;

function Side({ side, children }: { readonly side: keyof typeof sides; readonly children: ReactNode }): ReactNode {
  const [tone, sign] = sides[side];
  return (
    <div className={`side ${tone}`}>
      <code role="img" aria-label={side}>
        {sign}
      </code>
      {children}
    </div>
  );
}

const Lines = memo(function Lines({ before, after }: { readonly before: string; readonly after: string }): ReactNode {
  const parts = before === '' || after === '' ? undefined : diffLines(before, after, { maxEditLength: changedLinesMax });
  const whole = [before, after].map((value, at) => ({ value, removed: at === 0, added: at === 1, count: 1 }));
  return (parts ?? whole).map(({ value, added, removed, count }, at) => (
    <Side key={at} side={added ? 'after' : removed ? 'before' : 'equal'}>
      {added || removed || count <= equalLinesMax ? (
        <Value value={value} isBlock />
      ) : (
        <small>{counted(count, 'equal line')}</small>
      )}
    </Side>
  ));
});

interface Sides {
  readonly before?: SeenVariable | undefined;
  readonly after?: SeenVariable | undefined;
}

/** The changes of a variable besides its value. */
export function PropertyChanges({ before, after }: Sides): ReactNode {
  if (after === undefined) return null;
  return [
    before &&
      before.secret !== after.secret &&
      (after.secret ? 'Marked as a secret' : 'No longer a secret: each reader sees the value'),
    (before?.type ?? 0) !== after.type && `Type: ${typeName(after.type)}`,
    (before?.comment ?? '') !== after.comment && (after.comment === '' ? 'Comment removed' : `Comment: ${after.comment}`),
  ].map(
    (change, at) =>
      change && (
        <p key={at} className="side note">
          {change}
        </p>
      ),
  );
}

export function Difference({ before, after, keepsValue = false }: Sides & { readonly keepsValue?: boolean }): ReactNode {
  const [left, right] = [before, after].map((side) => (side?.secret === false ? side.value : undefined));
  const isEqualSecret = Boolean(before?.valueHash) && before?.valueHash === after?.valueHash;
  const values =
    left !== undefined && right !== undefined ? (
      <Lines before={left} after={right} />
    ) : (
      <>
        {before && (
          <Side side="before">
            <MaskedValue variable={before} />
          </Side>
        )}
        {after && (
          <Side side="after">
            <MaskedValue variable={after} />
          </Side>
        )}
      </>
    );
  return (
    <div>
      {!keepsValue && !isEqualSecret && values}
      <PropertyChanges before={before} after={after} />
    </div>
  );
}

export interface Differences {
  readonly variables: readonly VariableChange[];
  readonly labelsBefore: Readonly<Record<string, string>>;
  readonly labelsAfter: Readonly<Record<string, string>>;
  readonly description?: string | undefined;
}

const labelList = (labels: Differences['labelsAfter']): string =>
  Object.entries(labels)
    .map((pair) => pair.join('='))
    .toSorted()
    .join(', ');

/** `isComparison`: without the right `reveal`, a comparison also lists equal secrets. */
export function DifferenceList({
  differences,
  isComparison = false,
  nameOf,
}: {
  readonly differences: Differences;
  readonly isComparison?: boolean;
  readonly nameOf?: (name: string) => ReactNode;
}): ReactNode {
  const [count, setCount] = useState(variablesPerPage);
  const { variables, description } = differences;
  const [labelsBefore, labelsAfter] = [labelList(differences.labelsBefore), labelList(differences.labelsAfter)];
  return (
    <div className="differences">
      {variables.slice(0, count).map(({ name, before, after }) => (
        <div key={name}>
          <div>
            {nameOf?.(name) ?? <code className="name">{name}</code>}{' '}
            {isComparison && before?.secret && after?.secret && after.valueHash === '' && <Tag>not compared</Tag>}
          </div>
          <Difference before={before} after={after} />
        </div>
      ))}
      {labelsBefore !== labelsAfter && (
        <div>
          <div className="muted">Labels</div>
          <div>
            {labelsBefore && (
              <Side side="before">
                <Value value={labelsBefore} isBlock />
              </Side>
            )}
            {labelsAfter && (
              <Side side="after">
                <Value value={labelsAfter} isBlock />
              </Side>
            )}
          </div>
        </div>
      )}
      {description !== undefined && (
        <div>
          <div className="muted">Description</div>
          <Side side="after">
            <Value value={description} isBlock />
          </Side>
        </div>
      )}
      {variables.length > count && (
        <p className="more">
          <Button look="small" onClick={() => setCount(count * 5)}>
            Show more of {counted(variables.length, 'variable')}
          </Button>
        </p>
      )}
    </div>
  );
}
