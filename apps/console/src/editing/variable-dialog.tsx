import { type Edit, keyOf, startOf } from '@env-cli/editing';
import { variablePattern } from '@env-cli/formats';
import { decodeUtf8, encodeUtf8, isUtf8 } from '@env-cli/support';
import { VariableType } from '@env-cli/wire/messages';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';

import type { Shown } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { formatBytes } from '../base/wording.ts';
import { Dialog } from '../controls/dialog.tsx';
import { Checkbox, Field, type FormFields, Input, Select } from '../controls/fields.tsx';
import { FileButton } from '../controls/file-button.tsx';
import { Failure } from '../controls/states.tsx';
import { typeName } from '../values/difference.tsx';
import { ValueField } from '../values/value-field.tsx';
import { variableAfter } from './change-state.ts';
import { pending, stage } from './pending.ts';

const valueBytesMax = 256 * 1024;
const tooLarge = `A value has at most ${formatBytes(valueBytesMax)}.`;
const types = Object.values(VariableType).map((type) => [type, typeName(type)] as const);

async function readValue(file: File): Promise<string> {
  if (file.size > valueBytesMax) throw new Error(`${file.name} has ${formatBytes(file.size)}. ${tooLarge}`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  if (!isUtf8(bytes) || bytes.includes(0))
    throw new Error(`${file.name} is not UTF-8. Save it as UTF-8, or encode it with base64.`);
  return decodeUtf8(bytes);
}

/** With `name`, it edits that variable of the first environment. Otherwise it adds a variable. */
export function VariableDialog({
  environments,
  name,
}: {
  readonly environments: readonly Shown[];
  readonly name?: string;
}): ReactNode {
  const first = environments[0]!;
  const change = name === undefined ? undefined : pending.get().get(keyOf(startOf(first, name)));
  const stored = first.variables.get(name ?? '');
  const before = (change && variableAfter(change)) ?? stored;
  const isHidden = before !== undefined && before.value === undefined;
  const [edit, setEdit] = useState<Edit>(before === undefined ? { value: '', secret: true } : {});
  const touch = (touched: Edit): void => setEdit((earlier) => ({ ...earlier, ...touched }));
  const file = useMutation({ mutationFn: async (chosen: File) => touch({ value: await readValue(chosen) }) });
  const missing = useMissingRight();
  const { value, ...properties } = edit;
  const keepsValue = value === undefined || (isHidden && value === '');
  const showsValue =
    keepsValue && change?.edit?.value === undefined && ((edit.secret === false && stored?.secret) || edit.type !== undefined);

  const submit = (fields: FormFields): void => {
    const variable = name ?? fields('Name').trim();
    const targets = environments.filter((each) => environments.length === 1 || fields(`in ${each.name}`) !== '');
    const starts = targets.map((each) => startOf(each, variable));
    const taken = starts.find((start) => name === undefined && (start.base !== undefined || pending.get().has(keyOf(start))));
    if (!variablePattern.test(variable))
      throw new Error('A name starts with a letter or _, and contains letters, digits and _ . -');
    if (encodeUtf8(value ?? '').length > valueBytesMax) throw new Error(tooLarge);
    if (targets.length === 0) throw new Error('Choose at least one environment.');
    if (taken) throw new Error(`${taken.environment} already has ${variable}. Edit that variable, or choose another name.`);
    stage(starts.map((start) => ({ ...start, edit: keepsValue ? properties : edit })));
  };
  const blocked =
    environments.length > 1 ? null : (missing('write', first.name) ?? (showsValue ? missing('reveal', first.name) : null));
  return (
    <Dialog
      title={name === undefined ? 'Add a variable' : `${name} in ${first.name}`}
      action={name === undefined ? 'Add' : 'Apply'}
      blocked={blocked}
      onSubmit={submit}
    >
      {name === undefined && <Input label="Name" name="Name" className="mono" placeholder="DB_URL" required maxLength={256} />}
      <Field label="Value">
        {(id) => (
          <ValueField
            id={id}
            rows={4}
            value={value ?? before?.value ?? ''}
            placeholder={isHidden ? 'Leave this empty to keep the secret' : ''}
            onChange={(typed) => touch({ value: typed })}
          />
        )}
      </Field>
      <div className="line">
        <div className="grow">
          <Checkbox
            label="Secret"
            hint="Masked, and each reveal is audited"
            checked={edit.secret ?? before!.secret}
            onChange={({ target }) => touch({ secret: target.checked })}
          />
        </div>
        <FileButton look="small" onFiles={([chosen]) => file.mutate(chosen!)}>
          Value from a file
        </FileButton>
      </div>
      <Failure error={file.error} />
      <Select
        label="Type"
        choices={types}
        value={edit.type ?? before?.type ?? 0}
        onChange={({ target }) => touch({ type: Number(target.value) })}
      />
      <Field label="Comment">
        {(id) => (
          <ValueField
            id={id}
            className="prose"
            rows={1}
            value={edit.comment ?? before?.comment ?? ''}
            onChange={(comment) => touch({ comment })}
          />
        )}
      </Field>
      {environments.length > 1 && (
        <fieldset className="line">
          <legend>Environments</legend>
          {environments.map((each, at) => {
            const lack = missing('write', each.name);
            return (
              <Checkbox
                key={each.name}
                name={`in ${each.name}`}
                label={each.name}
                hint={lack ?? ''}
                disabled={lack !== null}
                defaultChecked={at === 0 && lack === null}
              />
            );
          })}
        </fieldset>
      )}
    </Dialog>
  );
}
