import { contentOf } from '@env-cli/editing';
import {
  type Change,
  ChangeKind,
  type ChangeRequestsShowResponse,
  type RequestTarget,
  type Variable,
  type VariableChange,
  View,
} from '@env-cli/wire/messages';
import { CloudUpload, Eye, EyeOff } from 'lucide-react';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { useEnvironments } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { counted, formatNumber } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { showFailure } from '../controls/dialog.tsx';
import { EnvironmentLink } from '../controls/environment-link.tsx';
import { Tag } from '../controls/labels.tsx';
import { Section } from '../controls/page.tsx';
import { Callout } from '../controls/states.tsx';
import { IndirectChanges } from '../editing/effects.tsx';
import { Deliveries } from '../mirrors/deliveries.tsx';
import { DifferenceList } from '../values/difference-list.tsx';
import { Difference, ShowsSecrets, Side } from '../values/difference.tsx';
import { useRevealed } from '../variables/reveal.ts';
import { MoveCard } from './move-card.tsx';

/** The cluster also withholds a stored value that can have been a secret. */
const isWithheld = (variable: Variable): boolean => Object.keys(contentOf(variable)).length === 0;
const hasSecret = ({ variables }: Change): boolean =>
  variables.some(({ before, after }) => before?.secret || (after && (after.secret || isWithheld(after))));

/** A preview counts the end of a temporary value from now, but the write counts it from its own time. */
function withoutEnd(change: Change): Change {
  const variables = change.variables.map((each) => ({
    ...each,
    after: each.after && { ...each.after, expireTime: each.before?.expireTime },
  }));
  return { ...change, variables };
}

/** What a request would change now, or has changed. If neither is known, the values that it has stored. */
export function changesOf({ preview, applied, stored }: ChangeRequestsShowResponse): Change[] {
  return preview?.changes ?? [...applied, ...stored];
}

/** The secrets must belong to the request that Approve names. */
const identityOf = ({ nonce, preview }: ChangeRequestsShowResponse): string => `${nonce.join()} ${preview === undefined}`;

export function RequestChanges({ review }: { readonly review: ChangeRequestsShowResponse }): ReactNode {
  const { number, targets, revision, temporarySeconds } = review.request!;
  const [revealed, setRevealed] = useRevealed<ChangeRequestsShowResponse>();
  const isRevealed = revealed !== null && identityOf(revealed) === identityOf(review);
  const shown = isRevealed ? revealed : review;
  const { preview, stored } = shown;
  const changes = temporarySeconds > 0n && revision === 0n ? changesOf(shown).map(withoutEnd) : changesOf(shown);
  const missing = useMissingRight();
  const moves = preview?.consequences?.moves ?? [];
  // A move does not show its equal variables.
  const listed = changesOf(review).map((change) => {
    const move = moves.find(({ oldName, newName }) => [oldName, newName].includes(change.environment));
    const names = move && new Set([...move.differing, ...move.uncompared]);
    return { ...change, variables: change.variables.filter(({ name }) => names?.has(name) ?? true) };
  });
  const lacks = listed.filter(hasSecret).map(({ environment }) => missing('reveal', environment));
  // This response enters no cache.
  const reveal = (): void =>
    void api.requests
      .show({ number, view: View.FULL })
      .then(setRevealed, (error: unknown) => showFailure('Cannot reveal the secrets', error));
  const action = lacks.length > 0 && (
    <>
      {isRevealed && <small>Audited</small>}
      <Button
        look="small"
        icon={isRevealed ? EyeOff : Eye}
        blocked={lacks.includes(null) ? null : lacks[0]}
        onClick={isRevealed ? () => setRevealed(null) : reveal}
      >
        {isRevealed ? 'Hide secrets' : 'Reveal secrets'}
      </Button>
    </>
  );
  const named = targets.filter(({ actions }) => actions.length > 0);
  const changeOf = (name: string): Change | undefined => changes.find(({ environment }) => environment === name);
  return (
    <Section title={stored.length > 0 ? 'Requested values' : 'Changes'} action={action}>
      {review.noPreview && <Callout tone="warn">{review.noPreview}</Callout>}
      <ShowsSecrets value={isRevealed}>
        {moves.map((move) => (
          <MoveCard key={move.oldName} move={move} deleted={changeOf(move.oldName)} created={changeOf(move.newName)} />
        ))}
        {named.map((target) => {
          const { environment } = target;
          if (moves.some(({ oldName, newName }) => environment === oldName || environment === newName)) return null;
          const change = changeOf(environment);
          return (
            <div key={environment} className="change">
              <div className="change-head line">
                <EnvironmentLink name={environment} tab={revision > 0n ? 'history' : 'variables'} />
                {change?.kind === ChangeKind.CREATED && <Tag tone="good">New environment</Tag>}
                {change?.kind === ChangeKind.DELETED && <Tag tone="bad">Deletes the environment</Tag>}
                {stored.length > 0 && Boolean(change?.revision) && <Tag>Restores revision {formatNumber(change!.revision)}</Tag>}
                {Boolean(change?.variables.length) && <small>{counted(change!.variables.length, 'variable')}</small>}
              </div>
              {change ? (
                <DifferenceList
                  differences={change}
                  showsAll={revision === 0n}
                  {...(stored.length > 0 && { differenceOf: storedValue })}
                />
              ) : (
                <p className="side note">{preview ? 'Nothing changes.' : summaryOf(target)}</p>
              )}
            </div>
          );
        })}
        <div className="effects stack tight">
          <IndirectChanges
            result={preview ? { ...preview, changes } : { changes }}
            named={named.map(({ environment }) => environment)}
          />
        </div>
      </ShowsSecrets>
      {review.mirrors.length > 0 && (
        <p className="line note">
          <CloudUpload />
          <span className="grow">Mirrors: {review.mirrors.join(', ')}</span>
        </p>
      )}
      <AppliedDeliveries names={review.applied.map(({ environment }) => environment)} />
    </Section>
  );
}

/** A stored write has no earlier values, and only the name of a variable that it removes. */
function storedValue({ after }: VariableChange): ReactNode {
  return after ? (
    <Difference after={after} />
  ) : (
    <Side side="before">
      <span>removed</span>
    </Side>
  );
}

/** Each one needs a poll for each of its mirrors. */
const deliveredEnvironmentsMax = 16;

function AppliedDeliveries({ names }: { readonly names: readonly string[] }): ReactNode {
  const { data = [] } = useEnvironments(names.slice(0, deliveredEnvironmentsMax));
  return (
    <>
      {data.map((each) => (
        <Deliveries key={each.name} environment={each} isNamed={names.length > 1} />
      ))}
      {names.length > deliveredEnvironmentsMax && <small>Mirrors has the deliveries of the further environments.</small>}
    </>
  );
}

function summaryOf({ actions, variables, variableCount }: RequestTarget): string {
  const more = variableCount > variables.length ? ` and ${variableCount - variables.length} more` : '';
  return `Operations: ${actions.join(', ')}.${variables.length > 0 ? ` Variables: ${variables.join(', ')}${more}.` : ''}`;
}
