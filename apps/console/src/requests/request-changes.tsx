import { type Change, ChangeKind, type ChangeRequestsShowResponse, type RequestTarget, View } from '@env-cli/wire/messages';
import { CloudUpload, Eye, EyeOff } from 'lucide-react';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { useMissingRight } from '../api/identity.ts';
import { counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { showFailure } from '../controls/dialog.tsx';
import { EnvironmentLink } from '../controls/environment-link.tsx';
import { Tag } from '../controls/labels.tsx';
import { Section } from '../controls/page.tsx';
import { Callout } from '../controls/states.tsx';
import { IndirectChanges } from '../editing/effects.tsx';
import { DifferenceList } from '../values/difference-list.tsx';
import { ShowsSecrets } from '../values/difference.tsx';
import { useRevealed } from '../variables/reveal.ts';

const hasSecret = ({ variables }: Change): boolean => variables.some(({ before, after }) => before?.secret || after?.secret);

/** A preview counts the end of a temporary value from now, but the write counts it from its own time. */
function withoutEnd(change: Change): Change {
  const variables = change.variables.map((each) => ({
    ...each,
    after: each.after && { ...each.after, expireTime: each.before?.expireTime },
  }));
  return { ...change, variables };
}

/** The changes that a request would make now. Without a preview, it shows the names that the request has. */
export function RequestChanges({ review }: { readonly review: ChangeRequestsShowResponse }): ReactNode {
  const { number, targets, revision, temporarySeconds } = review.request!;
  const [revealed, setRevealed] = useRevealed<ChangeRequestsShowResponse>();
  // The secrets must belong to the request that Approve names.
  const isRevealed =
    review.preview !== undefined && revealed?.preview !== undefined && revealed.nonce.join() === review.nonce.join();
  const { preview: tried } = isRevealed ? revealed : review;
  const preview = tried && temporarySeconds > 0n ? { ...tried, changes: tried.changes.map(withoutEnd) } : tried;
  const missing = useMissingRight();
  const lacks = preview?.changes.filter(hasSecret).map(({ environment }) => missing('reveal', environment)) ?? [];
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
  return (
    <Section title="Changes" action={action}>
      {review.noPreview && <Callout tone="warn">{review.noPreview}</Callout>}
      <ShowsSecrets value={isRevealed}>
        {named.map((target) => {
          const change = preview?.changes.find(({ environment }) => environment === target.environment);
          return (
            <div key={target.environment} className="change">
              <div className="change-head line">
                <EnvironmentLink name={target.environment} tab={revision > 0n ? 'history' : 'variables'} />
                {change?.kind === ChangeKind.CREATED && <Tag tone="good">New environment</Tag>}
                {change?.kind === ChangeKind.DELETED && <Tag tone="bad">Deletes the environment</Tag>}
                {Boolean(change?.variables.length) && <small>{counted(change!.variables.length, 'variable')}</small>}
              </div>
              {change ? (
                <DifferenceList differences={change} />
              ) : (
                <p className="side note">{preview ? 'Nothing changes.' : summaryOf(target)}</p>
              )}
            </div>
          );
        })}
        <div className="effects stack tight">
          <IndirectChanges result={preview} named={named.map(({ environment }) => environment)} />
        </div>
      </ShowsSecrets>
      {review.mirrors.length > 0 && (
        <p className="line note">
          <CloudUpload />
          <span className="grow">Mirrors: {review.mirrors.join(', ')}</span>
        </p>
      )}
    </Section>
  );
}

function summaryOf({ actions, variables, variableCount }: RequestTarget): string {
  const more = variableCount > variables.length ? ` and ${variableCount - variables.length} more` : '';
  return `Operations: ${actions.join(', ')}.${variables.length > 0 ? ` Variables: ${variables.join(', ')}${more}.` : ''}`;
}
