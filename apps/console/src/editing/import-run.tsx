import { compareStages } from '@env-cli/editing';
import { type ReactNode, useEffect, useState } from 'react';

import { commandOf } from '../base/place.ts';
import { Store } from '../base/store.ts';
import { Command } from '../controls/command.tsx';

/** The environments of an import that has not been saved yet. */
export const importedNames = new Store<readonly string[]>([]);

/** After the save of an import, the command that runs a program with the earliest stage. */
export function RunAfterImport({ saved }: { readonly saved: readonly string[] }): ReactNode {
  const [name] = useState(() => saved.filter((each) => importedNames.get().includes(each)).toSorted(compareStages)[0]);
  useEffect(() => importedNames.set(importedNames.get().filter((each) => !saved.includes(each))), [saved]);
  return (
    name !== undefined && (
      <>
        <small>Run your program with {name}, in place of its file:</small>
        <Command>{`${commandOf('run', name)} -- npm start`}</Command>
      </>
    )
  );
}
