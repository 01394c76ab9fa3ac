import { keyOf, type PendingChanges } from '@env-cli/editing';
import type { Warning } from '@env-cli/wire/messages';
import { Lock } from 'lucide-react';
import type { ReactNode } from 'react';

import { counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Callout } from '../controls/states.tsx';
import { stage } from './pending.ts';

const namesMax = 5;

/** Whether a warning of the member ends when its pending changes get the secret mark. */
export function isSolvedByMark({ code, environment, variables }: Warning, changes: PendingChanges): boolean {
  return code === 'LOOKS_LIKE_SECRET' && variables.every((name) => changes.get(keyOf({ environment, name }))?.edit);
}

interface UnmarkedSecretsProps {
  readonly warnings: readonly Warning[];
  readonly changes: PendingChanges;
  readonly isSaving: boolean;
}

/** The member's message proposes a command for the time after the write. This button marks the values before a viewer can read them. */
export function UnmarkedSecrets({ warnings, changes, isSaving }: UnmarkedSecretsProps): ReactNode {
  return warnings.map(({ environment, variables }) => {
    const isOne = variables.length === 1;
    const names = variables.length > namesMax ? counted(variables.length, 'variable') : variables.join(', ');
    const mark = (): void =>
      stage(variables.map((name) => ({ ...changes.get(keyOf({ environment, name }))!, edit: { secret: true } })));
    return (
      <Callout key={environment} tone="warn">
        <div className="stack tight">
          <p role="status">
            {names} {isOne ? 'looks like a secret' : 'look like secrets'}, but every viewer of {environment} could read{' '}
            {isOne ? 'it' : 'them'}.
          </p>
          <div className="line">
            <Button look="small" icon={Lock} blocked={isSaving ? 'Saving…' : null} onClick={mark}>
              {isOne ? 'Mark as a secret' : 'Mark as secrets'}
            </Button>
          </div>
        </div>
      </Callout>
    );
  });
}
