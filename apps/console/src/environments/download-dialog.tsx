import { listNote } from '@env-cli/editing';
import { type ExportFormat, exportFormats, exportWarnings, formatExport } from '@env-cli/formats';
import { View } from '@env-cli/wire/messages';
import { type ReactNode, useState } from 'react';

import type { Shown } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { FieldError } from '../api/problem.ts';
import { saveFile } from '../base/saved-file.ts';
import { capitalized, counted } from '../base/wording.ts';
import { Dialog, staysOpen } from '../controls/dialog.tsx';
import { type FormFields, Select } from '../controls/fields.tsx';
import { announce } from '../controls/notice.tsx';
import { Callout } from '../controls/states.tsx';
import { readDefinition } from './definitions.ts';

const endings: Readonly<Partial<Record<ExportFormat, string>>> = {
  dotenv: 'env',
  shell: 'sh',
  systemd: 'conf',
  powershell: 'ps1',
};

export function DownloadDialog({ seen: { name, variables } }: { readonly seen: Shown }): ReactNode {
  const noReveal = useMissingRight()('reveal', name);
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const secrets = [...variables.values()].filter(({ value }) => value === undefined).map((each) => each.name);
  const submit = async (fields: FormFields): Promise<unknown> => {
    setWarnings([]);
    const format = fields('format') as ExportFormat;
    const found = await readDefinition(name, { view: noReveal === null ? View.FULL : View.MASKED });
    const values = found.variables.flatMap((each) => (each.value === null ? [] : { name: each.name, value: each.value }));
    const text = await formatExport(values, format).catch(({ message }: Error) => {
      throw new FieldError('format', capitalized(message));
    });
    const file = `${name.replaceAll('/', '-')}.${endings[format] ?? format}`;
    saveFile(file, text);
    announce(`Downloaded ${file} with ${counted(values.length, 'variable')}.`);
    const unnamed = found.variables.filter((each) => each.value === null && (noReveal === null || !secrets.includes(each.name)));
    const notes = [
      ...exportWarnings(values, format),
      ...listNote(
        'The file lacks these variables',
        unnamed.map((each) => each.name),
      ),
      ...(found.isEventual ? ['The leader or the home region did not respond, so the file can lack recent changes.'] : []),
      ...(found.isFrozen ? [`${name} is frozen, so the file can lack later changes of its sources.`] : []),
    ];
    setWarnings(notes.length === 0 ? [] : [`Downloaded ${file}.`, ...notes]);
    return notes.length > 0 && staysOpen;
  };
  return (
    <Dialog
      title={`Download ${name}`}
      action={noReveal && secrets.length > 0 ? 'Download without secrets' : 'Download'}
      onSubmit={submit}
    >
      <Select label="Format" name="format" choices={exportFormats} hint="The file has the saved values, with links resolved." />
      {secrets.length > 0 && (
        <Callout tone="warn">
          {noReveal === null
            ? `The file contains ${counted(secrets.length, 'secret')} in plain text. The audit log records the download.`
            : `${listNote('The file lacks these secrets', secrets)[0]} ${noReveal}`}
        </Callout>
      )}
      {warnings.length > 0 && (
        <Callout tone="warn">
          <p role="alert">{warnings.join(' ')}</p>
        </Callout>
      )}
    </Dialog>
  );
}
