import { isEmptyValue, type SeenVariable } from '@env-cli/editing';
import { VariableType } from '@env-cli/wire/messages';
import { diffLines } from 'diff';
import { createContext, memo, type ReactNode, use } from 'react';

import { counted, enumName, formatBytes, formatDay } from '../base/wording.ts';
import { Tag } from '../controls/labels.tsx';
import { Mask, Value } from './value.tsx';

/** Above this number of changed lines, both values are shown as a whole. */
const changedLinesMax = 200;
const equalLinesMax = 3;

export const typeName = (type: number): string => (type === VariableType.UNSPECIFIED ? 'none' : enumName(VariableType, type));

/** Whether the user has revealed the secrets of the differences inside. */
export const ShowsSecrets = createContext(false);

export function MaskedValue({ variable }: { readonly variable: SeenVariable | undefined }): ReactNode {
  if (variable === undefined) return <span className="muted">not set</span>;
  if (variable.redacted === true) return <Tag>redacted</Tag>;
  const isMasked = variable.secret && (variable.value === undefined || !use(ShowsSecrets));
  if (variable.template !== undefined) {
    const {
      template: { text },
      value,
      secret,
    } = variable;
    return (
      <span>
        {text === undefined ? <Mask /> : <Value value={text} isBlock />} <Tag>template</Tag>
        {text !== undefined && (secret || value !== undefined) && (
          <small className="result">Result: {isMasked ? <Mask /> : <Value value={value!} isBlock />}</small>
        )}
      </span>
    );
  }
  if (!isMasked && variable.value !== undefined) return <Value value={variable.value} isBlock />;
  if (!variable.secret && variable.valueBytes === 0n) return <span className="muted">not shown</span>;
  if (isEmptyValue(variable)) return <Value value="" />;
  // Without the right to reveal a secret, its length is 0.
  return (
    <span>
      {variable.secret && <Mask />}{' '}
      {variable.valueBytes > 0n && <code className="muted">{formatBytes(variable.valueBytes)}</code>}
    </span>
  );
}

const sides = { before: ['bad', '-'], after: ['good', '+'], equal: ['', ' '] } as const;

export function Side({ side, children }: { readonly side: keyof typeof sides; readonly children: ReactNode }): ReactNode {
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
      (after.secret
        ? after.template?.secret === false
          ? 'Secret through one of its parts'
          : 'Marked as a secret'
        : 'No longer a secret: each reader sees the value'),
    before?.origin !== after.origin &&
      (after.origin === undefined ? `No longer inherited from ${before!.origin}` : `Inherited from ${after.origin}`),
    before?.secret &&
      after.secret &&
      before.template &&
      after.template &&
      before.template.secret !== after.template.secret &&
      (after.template.secret ? 'Marked as a secret' : 'Secret only through its parts'),
    before?.template && !after.template && 'A fixed value replaces the template',
    before?.expireTime?.seconds !== after.expireTime?.seconds &&
      (after.expireTime ? `Expires on ${formatDay(after.expireTime.seconds)}` : 'Expiry removed'),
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
  const keepsTemplate =
    Boolean(before?.template) === Boolean(after?.template) && before?.template?.text === after?.template?.text;
  const isEqualSecret = keepsTemplate && Boolean(before?.valueHash) && before?.valueHash === after?.valueHash;
  const values =
    keepsTemplate && left !== undefined && right !== undefined ? (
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
      {!keepsValue && isEqualSecret && (
        <Side side="equal">
          <span>
            <MaskedValue variable={after} /> <small>same value</small>
          </span>
        </Side>
      )}
      <PropertyChanges before={before} after={after} />
    </div>
  );
}
