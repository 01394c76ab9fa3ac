import type { ClipboardEvent, ComponentProps, ReactNode } from 'react';

import { Button } from '../controls/button.tsx';
import { privateInput } from '../controls/fields.tsx';

interface ValueFieldProps extends Omit<ComponentProps<'textarea'>, 'onChange'> {
  readonly value: string;
  readonly onChange: (value: string) => void;
}

/** A `textarea` turns CR LF into LF. A value with CR is therefore never read back from the element. */
export function ValueField({ value, onChange, ...area }: ValueFieldProps): ReactNode {
  const isLocked = value.includes('\r');
  const onPaste = (event: ClipboardEvent<HTMLTextAreaElement>): void => {
    const pasted = event.clipboardData.getData('text/plain');
    if (isLocked || !pasted.includes('\r')) return;
    event.preventDefault();
    onChange(value.slice(0, event.currentTarget.selectionStart) + pasted + value.slice(event.currentTarget.selectionEnd));
  };
  return (
    <>
      <textarea
        {...privateInput}
        {...area}
        value={value}
        readOnly={isLocked}
        onPaste={onPaste}
        onChange={({ target }) => onChange(target.value)}
      />
      {isLocked && (
        <small>
          Typing would remove the carriage returns of this value. {/* The editor of a cell closes when it loses the focus. */}
          <Button
            look="small"
            onMouseDown={(event) => event.preventDefault()}
            onClick={() => onChange(value.replaceAll(/\r\n?/g, '\n'))}
          >
            Remove carriage returns
          </Button>
        </small>
      )}
    </>
  );
}
