import { partsOf } from '@env-cli/editing';
import { Fragment, type ReactNode, useState } from 'react';

import { counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Tag } from '../controls/labels.tsx';
import { shownValues } from './copied-value.ts';

const lineCharactersMax = 300;
const blockCharactersMax = 10_000;

/** Always ten dots, whatever the length of the secret is. */
export function Mask(): ReactNode {
  return (
    <span className="mask" role="img" aria-label="secret, hidden">
      ••••••••••
    </span>
  );
}

/** A value as plain characters, with marks for those that a reader could not see. */
export function Value({ value, isBlock = false }: { readonly value: string; readonly isBlock?: boolean }): ReactNode {
  const [isWhole, setWhole] = useState(false);
  if (value === '') return <Tag>empty</Tag>;
  const shown = isWhole ? value : value.slice(0, isBlock ? blockCharactersMax : lineCharactersMax);
  return (
    <code
      className={isBlock ? 'value block' : 'value'}
      translate="no"
      ref={(element) => void (element && shownValues.set(element, { value, shown }))}
    >
      {partsOf(shown).map((part, at) => (
        <Fragment key={at}>
          {part.isMark ? <mark>{part.shown}</mark> : part.shown}
          {isBlock && part.isMark && part.shown === '\\n' && <br />}
        </Fragment>
      ))}
      {shown.length < value.length && <Tag>{counted(value.length - shown.length, 'more character')}</Tag>}
      {shown.length < value.length && isBlock && (
        <Button look="small" onClick={() => setWhole(true)}>
          Show all
        </Button>
      )}
    </code>
  );
}
