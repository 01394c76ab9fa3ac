import { keyOf, type PendingChange } from '@env-cli/editing';
import type { ReactNode } from 'react';

import { Dialog } from '../controls/dialog.tsx';
import { Checkbox } from '../controls/fields.tsx';
import { stage } from './pending.ts';

/** An exported file has resolved values. Its import replaces a link only if the user chooses that variable. */
export function DerivedDialog({ changes }: { readonly changes: readonly PendingChange[] }): ReactNode {
  return (
    <Dialog
      title="Replace links with imported values?"
      action="Continue"
      onSubmit={(fields) => stage(changes.filter((change) => fields(keyOf(change)) !== ''))}
    >
      <p>These variables follow their sources. Choose those that get the fixed value of the file. The others stay as they are.</p>
      <div className="stack tight">
        {changes.map((change) => (
          <Checkbox
            key={keyOf(change)}
            name={keyOf(change)}
            label={`${change.name} in ${change.environment}`}
            hint={change.base!.origin === undefined ? 'A template' : `Inherited from ${change.base!.origin}`}
          />
        ))}
      </div>
    </Dialog>
  );
}
