import { proposesSecret } from '@env-cli/editing';
import type { FileVariables } from '@env-cli/formats';
import { type ReactNode, useState } from 'react';

import { counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Checkbox } from '../controls/fields.tsx';

const namesPerPage = 100;

/** For each name, whether its value looks like a secret in any of the files. */
export function proposedMarks(files: readonly FileVariables[]): Map<string, boolean> {
  const marks = new Map<string, boolean>();
  for (const { values, secretNames } of files)
    for (const [name, value] of Object.entries(values))
      marks.set(name, marks.get(name) === true || secretNames?.has(name) === true || proposesSecret(name, value));
  return marks;
}

interface ImportMarksProps {
  readonly marks: ReadonlyMap<string, boolean>;
  /** The names that an export has marked. */
  readonly fixed: ReadonlySet<string>;
  readonly onChange: (names: readonly string[], isSecret: boolean) => void;
}

/** One switch for each name. It applies to all files. */
export function ImportMarks({ marks, fixed, onChange }: ImportMarksProps): ReactNode {
  const [count, setCount] = useState(namesPerPage);
  const names = [...marks.keys()].toSorted();
  const secretCount = names.filter((name) => marks.get(name)).length;
  return (
    <div className="stack tight" role="group" aria-label="Secrets">
      <div className="line">
        <strong className="grow">
          Secrets: {secretCount} of {counted(names.length, 'name')}
        </strong>
        <Button look="small" onClick={() => onChange(names, true)}>
          Mark all
        </Button>
      </div>
      <small>
        Check this proposal: all readers see the values that are not marked. Existing secrets and unchanged values keep their
        marks.
      </small>
      <div className="marks mono" translate="no">
        {names.slice(0, count).map((name) => (
          <Checkbox
            key={name}
            label={name}
            checked={marks.get(name)}
            disabled={fixed.has(name)}
            onChange={({ target }) => onChange([name], target.checked)}
          />
        ))}
      </div>
      {names.length > count && <Button onClick={() => setCount(count * 4)}>Show more names</Button>}
    </div>
  );
}
