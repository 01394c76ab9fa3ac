import { type Edit, hasContent, isPublicName, isSecretAfter, keyOf, merged, startOf } from '@env-cli/editing';
import { losesValue, variablePattern } from '@env-cli/formats';
import { decodeUtf8, encodeUtf8, isUtf8 } from '@env-cli/support';
import { VariableType } from '@env-cli/wire/messages';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';

import type { Shown } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { FieldError } from '../api/problem.ts';
import { readRevealed } from '../api/revealed.ts';
import { formatBytes, formatDay } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Dialog } from '../controls/dialog.tsx';
import { EnvironmentLink } from '../controls/environment-link.tsx';
import { Checkbox, Field, type FormFields, Input, Select } from '../controls/fields.tsx';
import { FileButton } from '../controls/file-button.tsx';
import { NameInput } from '../controls/name-input.tsx';
import { Callout, Failure } from '../controls/states.tsx';
import { typeName } from '../values/difference.tsx';
import { ValueField } from '../values/value-field.tsx';
import { variableAfter } from './change-state.ts';
import { generatedValue, GeneratorFields } from './generator-fields.tsx';
import { pending, stage } from './pending.ts';

const valueBytesMax = 256 * 1024;
const tooLarge = `A value has at most ${formatBytes(valueBytesMax)}.`;
export const nameRule = 'A name starts with a letter or _, and contains letters, digits and _ . -';
export const lossWarning = 'The new value is empty or a placeholder.';
const templateHint = '${NAME} or ${ENVIRONMENT:NAME} inserts a value, and ${NAME|url} percent-encodes it. $${ is a literal ${.';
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
  startsGenerated = false,
}: {
  readonly environments: readonly Shown[];
  readonly name?: string;
  readonly startsGenerated?: boolean;
}): ReactNode {
  const first = environments[0]!;
  const change = name === undefined ? undefined : pending.get().get(keyOf(startOf(first, name)));
  const stored = first.variables.get(name ?? '');
  const before = (change && variableAfter(change)) ?? stored;
  const [wasTemplate, origin] = [before?.template !== undefined, before?.origin];
  const [isGenerated, setGenerated] = useState(startsGenerated);
  const [wantsTemplate, setTemplate] = useState(wasTemplate);
  const isTemplate = wantsTemplate && !isGenerated;
  const [revealed, setRevealed] = useState<string>();
  const reveal = useMutation({
    mutationFn: async () => {
      setRevealed(change?.edit?.template ?? (await readRevealed(first.name, name!)).template?.text);
      // An emptied field meant "keep", and must not become an empty template.
      setEdit(({ value: typed, ...rest }) => (typed ? { ...rest, value: typed } : rest));
    },
  });
  const initial = isTemplate && wasTemplate ? (before!.template!.text ?? revealed) : before?.value;
  const isHidden = before !== undefined && initial === undefined;
  const [edit, setEdit] = useState<Edit>(before === undefined ? { value: '', secret: true } : {});
  const touch = (touched: Edit): void => setEdit((earlier) => ({ ...earlier, ...touched }));
  const file = useMutation({ mutationFn: async (chosen: File) => touch({ value: await readValue(chosen) }) });
  const missing = useMissingRight();
  const { value = initial ?? '', ...properties } = edit;
  const needsContent = origin !== undefined || isTemplate !== wasTemplate;
  const lacksContent = isHidden && value === '' && !isGenerated;
  const keepsValue = !needsContent && (edit.value === undefined || lacksContent);
  const content = isGenerated ? { value: '', secret: true } : keepsValue ? {} : isTemplate ? { template: value } : { value };
  const result: Edit = { ...properties, ...content };
  const total = { base: stored, edit: merged(change?.edit, result) };
  const needsReveal = hasContent(total.edit) ? isTemplate : (edit.secret === false && stored?.secret) || edit.type !== undefined;
  const expireSeconds = variableAfter({ ...startOf(first, name ?? ''), ...total })!.expireTime?.seconds;
  const isLoss = !isGenerated && !keepsValue && losesValue(value, stored);
  const [openedMs] = useState(Date.now);
  /** The public name about which the user has been told. */
  const [exposed, setExposed] = useState<string>();
  const [typedDay, setTypedDay] = useState<string>();
  const lackIn = (each: Shown): string | null =>
    missing('write', each.name) ?? (needsReveal ? missing('reveal', each.name) : null);

  const submit = (fields: FormFields): void => {
    const variable = name ?? fields('Name').trim();
    const targets = environments.filter((each) => environments.length === 1 || fields(`in ${each.name}`) !== '');
    const starts = targets.map((each) => startOf(each, variable));
    const taken = starts.find((start) => name === undefined && (start.base !== undefined || pending.get().has(keyOf(start))));
    if (!variablePattern.test(variable)) throw new FieldError('Name', nameRule);
    if (encodeUtf8(value).length > valueBytesMax) throw new FieldError('value', tooLarge);
    if (isLoss && fields('loss') === '') throw new FieldError('value', lossWarning);
    if (isGenerated && isPublicName(variable) && !stored?.secret && exposed !== variable) {
      setExposed(variable);
      throw new Error(
        `A generated value is a secret, but build tools put ${variable} into the code that browsers get. Use another name. If you mean it, submit again.`,
      );
    }
    if (targets.length === 0) throw new Error('Choose at least one environment.');
    if (taken)
      throw new FieldError('Name', `${taken.environment} already has ${variable}. Edit that variable, or choose another name.`);
    // Each environment gets a secret of its own.
    stage(starts.map((start) => ({ ...start, edit: isGenerated ? { ...result, value: generatedValue(fields) } : result })));
  };
  const lacked = environments.flatMap(({ variables }) => [...variables.keys()]).filter((each) => !first.variables.has(each));
  const blocked =
    (environments.length > 1 ? null : lackIn(first)) ??
    (needsContent && lacksContent ? `Enter a ${isTemplate ? 'template' : 'value'}.` : null);
  return (
    <Dialog
      title={
        name === undefined ? `Add a variable${environments.length > 1 ? '' : ` to ${first.name}`}` : `${name} in ${first.name}`
      }
      action={name === undefined ? 'Add' : origin === undefined ? 'Apply' : 'Override'}
      blocked={blocked}
      onSubmit={submit}
    >
      {name === undefined && (
        <NameInput kind="variable" names={lacked} label="Name" name="Name" placeholder="DB_URL" required maxLength={256} />
      )}
      {origin !== undefined && (
        <Callout tone="neutral">
          Inherited from <EnvironmentLink name={origin} />. An override no longer follows it.
        </Callout>
      )}
      {isGenerated ? (
        <GeneratorFields />
      ) : (
        <Field label={isTemplate ? 'Template' : 'Value'} field="value" hint={isTemplate ? templateHint : ''}>
          {(id, state) => (
            <ValueField
              id={id}
              {...state}
              rows={4}
              value={value}
              placeholder={isHidden && !needsContent ? `Leave this empty to keep the ${isTemplate ? 'template' : 'secret'}` : ''}
              onChange={(typed) => touch({ value: typed })}
            />
          )}
        </Field>
      )}
      {isLoss && <Checkbox label="Allow an empty value or a placeholder" name="loss" />}
      <div className="line">
        <div className="grow">
          <Checkbox
            label="Secret"
            hint={isTemplate ? 'A result with a secret part is always secret' : 'Masked, and each reveal is audited'}
            disabled={isGenerated}
            checked={isSecretAfter(total)}
            onChange={({ target }) => touch({ secret: target.checked })}
          />
        </div>
        {!isGenerated && (
          <FileButton look="small" onFiles={([chosen]) => file.mutate(chosen!)}>
            Value from a file
          </FileButton>
        )}
      </div>
      <Checkbox
        label="Generate"
        hint={environments.length > 1 ? 'Another random value for each environment' : 'A random value that is not shown'}
        checked={isGenerated}
        onChange={({ target }) => setGenerated(target.checked)}
      />
      <div className="line">
        <div className="grow">
          <Checkbox
            label="Template"
            hint="Follows the variables that it refers to"
            disabled={isGenerated}
            checked={isTemplate}
            onChange={({ target }) => setTemplate(target.checked)}
          />
        </div>
        {isTemplate && wasTemplate && before!.template!.text === undefined && (
          <Button look="small" blocked={missing('reveal', first.name)} onClick={() => reveal.mutate()}>
            Reveal the template
          </Button>
        )}
      </div>
      <Failure error={file.error ?? reveal.error} />
      <div className="pair">
        <Select
          label="Type"
          choices={types}
          disabled={isTemplate}
          value={isTemplate ? 0 : (edit.type ?? before?.type ?? 0)}
          onChange={({ target }) => touch({ type: Number(target.value) })}
        />
        <Input
          label="Expires (UTC)"
          type="date"
          hint={expireSeconds && expireSeconds * 1000n < openedMs ? 'This day has already begun.' : ''}
          min="1970-01-02"
          max="9999-12-31"
          value={typedDay ?? (expireSeconds ? formatDay(expireSeconds) : '')}
          onChange={({ target }) => {
            setTypedDay(target.value);
            touch({ expireSeconds: BigInt(target.valueAsNumber / 1000 || 0) });
          }}
        />
      </div>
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
            const lack = lackIn(each);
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
