import { variablePattern } from '@env-cli/formats';
import type { Warning } from '@env-cli/wire/messages';
import { type ReactNode, useState } from 'react';

import type { Shown } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { obstacleOf, usePreview } from '../api/preview.ts';
import { FieldError, problemOf } from '../api/problem.ts';
import { write } from '../api/write.ts';
import { missingFor } from '../checks/schema-buttons.tsx';
import { Dialog, staysOpen } from '../controls/dialog.tsx';
import { Checkbox, type FormFields } from '../controls/fields.tsx';
import { NameInput } from '../controls/name-input.tsx';
import { announce } from '../controls/notice.tsx';
import { Callout } from '../controls/states.tsx';
import { Effects } from '../editing/effects.tsx';
import { pending } from '../editing/pending.ts';
import { nameRule } from '../editing/variable-dialog.tsx';
import { useApproval } from '../requests/approval.tsx';
import { DifferenceList } from '../values/difference-list.tsx';
import { type PreparedRename, prepareRename } from './rename.ts';
import { writeWithRules } from './renamed-rules.ts';

let lastPlan = 0;

/** `environments` are those on screen that define the variable. A rename is a write of its own, because it can change link grants. */
export function RenameDialog({
  environments,
  from,
}: {
  readonly environments: readonly Shown[];
  readonly from: string;
}): ReactNode {
  const missing = useMissingRight();
  const lackIn = ({ name, variables }: Shown): string | null =>
    missing('write', name) ?? (variables.get(from)!.secret ? missing('reveal', name) : null);
  const [to, setTo] = useState(from);
  const [chosen, choose] = useState(environments.filter((each) => lackIn(each) === null));
  const roots = chosen.map(({ name }) => name);
  const input = [to, ...roots].join(' ');
  const [prepared, setPrepared] = useState<(PreparedRename & { readonly input: string; readonly key: string }) | null>(null);
  // The fields can change while the reads run.
  const plan = prepared?.input === input ? prepared : null;
  const preview = usePreview(plan?.key ?? 'rename', plan && (() => plan.write));
  const { isRequest, isEmergency, action, reasonField } = useApproval(plan?.written ?? roots)();
  const [choice, setWantsRules] = useState<boolean>();
  // A schema changes at once, and a request can be rejected.
  const wantsRules = choice ?? !isRequest;
  const schemas = plan?.schemas ?? [];
  const foreign = schemas.filter(({ policy }) => missingFor(missing, policy.scope) !== null);
  const renamed = wantsRules ? schemas.filter((each) => !foreign.includes(each)) : [];
  // The preview knows only the present rules.
  const { reason, metadata } = preview.isRefused ? problemOf(preview.error) : {};
  const refusing = reason === 'SCHEMA_VIOLATION' ? schemas.find(({ policy }) => policy.name === metadata!['policy']) : undefined;
  const isResolved = renamed.some((each) => each === refusing);

  const review = async (): Promise<typeof staysOpen> => {
    if (!variablePattern.test(to)) throw new FieldError('to', nameRule);
    if (to === from) throw new FieldError('to', 'Enter another name.');
    const edited = [...pending.get().values()].find(
      ({ name, environment }) => [from, to].includes(name) && roots.includes(environment),
    );
    if (edited) throw new Error(`${edited.name} in ${edited.environment} has a pending change. Save or undo it first.`);
    setPrepared({ ...(await prepareRename({ roots, from, to }, chosen[0]!, missing)), input, key: `rename ${++lastPlan}` });
    return staysOpen;
  };
  const rename = async (fields: FormFields): Promise<void> => {
    try {
      const origin = [`renamed from ${from}`, fields('reason')].filter(Boolean).join(': ');
      await writeWithRules(renamed, { roots, from, to }, isRequest, () =>
        write({ ...plan!.write, reason: origin, isRequest, isEmergency }),
      );
    } catch (cause) {
      if (problemOf(cause).reason !== 'CONDITION_FAILED') throw cause;
      setPrepared(null);
      throw new Error('Another write came first, and nothing was renamed. Review it again.', { cause });
    }
    if (!isRequest) announce(`Renamed ${from} to ${to}.`);
  };
  const unchosen = environments.length === 1 ? lackIn(environments[0]!) : 'Choose at least one environment.';
  return (
    <Dialog
      title={`Rename ${from}${environments.length > 1 ? '' : ` in ${environments[0]!.name}`}`}
      isWide
      action={plan === null ? 'Review' : action('Rename')}
      blocked={chosen.length === 0 ? unchosen : isResolved ? null : obstacleOf(preview)}
      onSubmit={plan === null ? review : rename}
    >
      <NameInput
        kind="variable"
        label="New name"
        name="to"
        hint="Overrides, references and link grants follow. A secret is read and written again, which is audited."
        maxLength={256}
        value={to}
        onFocus={({ target }) => to === from && target.select()}
        onChange={({ target }) => setTo(target.value.trim())}
      />
      {environments.length > 1 && (
        <fieldset className="line">
          <legend>Environments</legend>
          {environments.map((each) => (
            <Checkbox
              key={each.name}
              label={each.name}
              hint={lackIn(each) ?? ''}
              disabled={lackIn(each) !== null}
              checked={chosen.includes(each)}
              onChange={({ target }) => choose(target.checked ? [...chosen, each] : chosen.filter((other) => other !== each))}
            />
          ))}
        </fieldset>
      )}
      {plan && (
        <>
          {preview.result?.changes
            .filter(({ environment }) => plan.written.includes(environment))
            .map((change) => (
              <div key={change.environment} className="change">
                <h3 className="change-head">{change.environment}</h3>
                <DifferenceList differences={change} />
              </div>
            ))}
          {refusing === undefined && (
            <Effects
              preview={{ ...preview, canFreeze: false }}
              named={plan.written}
              hasNote={(note) => isAboutLeftRule(preview.result?.consequences?.warnings ?? [], note, from)}
            />
          )}
          {isResolved && (
            <p>
              {from} becomes {to} in {plan.written.join(', ')}.
            </p>
          )}
          {schemas.length > foreign.length && (
            <Checkbox label="Rename the rule too" checked={wantsRules} onChange={({ target }) => setWantsRules(target.checked)} />
          )}
          {schemas.map((schema) => {
            const { name, scope } = schema.policy;
            const isRenamed = renamed.includes(schema);
            return (
              <Callout key={name} tone={isRenamed ? 'neutral' : schema === refusing ? 'bad' : 'warn'}>
                <p role="status">
                  The schema {name} has a rule for {from}
                  {isRenamed
                    ? `. ${to} gets this rule.`
                    : schema === refusing
                      ? ', and refuses the rename.'
                      : `, which will not apply to ${to}.`}
                  {foreign.includes(schema) &&
                    ` To rename the rule too, ask a maintainer of ${scope || 'all environments'} or an administrator.`}
                  {isRenamed &&
                    (isRequest || schema.hasOthers) &&
                    ` ${from} keeps an optional copy, because it stays in use. Where ${to} is required and missing, Checks reports it.`}
                  {isRenamed && isRequest && ' The schema changes now, also if the request is not approved.'}
                </p>
              </Callout>
            );
          })}
          <Callout tone="warn">Programs that read {from} no longer get it.</Callout>
          {reasonField()}
        </>
      )}
    </Dialog>
  );
}

/** Whether a note of the cluster says that a rule of a schema stays with the old name. */
function isAboutLeftRule(warnings: readonly Warning[], note: string, from: string): boolean {
  const { code, variables = [] } = warnings.find(({ message }) => message === note) ?? {};
  return code === 'NAME_IN_USE' && variables.includes(from);
}
