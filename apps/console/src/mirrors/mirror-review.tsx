import { type Mirror, type MirrorsPreviewResponse, VariableChoice, WithdrawalPolicy } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { withLabels } from '../base/option-labels.ts';
import { namespace } from '../base/place.ts';
import { capitalized, counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Facts, Tag } from '../controls/labels.tsx';
import { Table } from '../controls/page.tsx';
import { Callout, Loaded, Warnings } from '../controls/states.tsx';
import { Forecast } from './forecast.tsx';
import { useKinds } from './mirror-kinds.tsx';
import { selects } from './mirror-queries.ts';
import { providerOf, selectionOf, valuesOf } from './mirror-state.ts';

/** The environments of a review, as in a plan. */
const pageSize = 100;

export function TargetFacts({ mirror }: { readonly mirror: Mirror }): ReactNode {
  const [provider, values] = [providerOf(mirror), valuesOf(mirror.target)];
  const options =
    useKinds().find(({ name }) => name === provider)?.options ??
    Object.keys(values).map((name) => ({ name, label: capitalized(name.replaceAll('_', ' ')) }));
  const facts = options.flatMap(({ name, label }) =>
    values[name] && values[name] !== 'false' ? [[label, <code key={name}>{values[name]}</code>] as const] : [],
  );
  return <Facts facts={{ Provider: provider, ...Object.fromEntries(facts) }} />;
}

/** Counts the variables that a mirror delivers. */
function contentOf({ variables: choice }: Mirror, variables: readonly { readonly secret: boolean }[]): string {
  const secrets = variables.filter(({ secret }) => secret).length;
  if (choice === VariableChoice.SECRET) return `only ${counted(secrets, 'secret')}`;
  if (choice === VariableChoice.PLAIN) return `only ${counted(variables.length - secrets, 'plain variable')}`;
  return `${counted(variables.length, 'variable')}, ${counted(secrets, 'secret')}`;
}

interface ReviewProps {
  readonly preview: MirrorsPreviewResponse;
  readonly current: Mirror | undefined;
  readonly onBack: () => void;
}

/** The environments that a definition would write and withdraw. */
export function MirrorReview({ preview, current, onBack }: ReviewProps): ReactNode {
  const mirror = preview.mirror!;
  const query = useQuery({
    queryKey: ['selection', mirror.scope, mirror.prefix, mirror.selector],
    queryFn: () =>
      Promise.all(
        (current ? [mirror, current] : [mirror]).map(async ({ scope, prefix, selector }) => {
          const page = await api.environments.list({ namespace, prefix, selector, pageSize });
          return scope ? { environments: page.environments.filter(({ name }) => name === scope), nextPageToken: '' } : page;
        }),
      ),
  });
  const withdrawal =
    mirror.withdrawal === WithdrawalPolicy.LEAVE ? (
      <Tag tone="warn">will not be updated</Tag>
    ) : (
      <Tag tone="bad">will be withdrawn</Tag>
    );
  return (
    <>
      <div className="line">
        <h3 className="grow">
          {mirror.name}: {selectionOf(mirror)}
        </h3>
        <Button look="small" autoFocus onClick={onBack}>
          Back
        </Button>
      </div>
      <Warnings of={preview.warnings.map(({ message }) => withLabels(message))} />
      <TargetFacts mirror={mirror} />
      <Forecast change={{ case: current ? 'update' : 'create', value: { mirror } }} />
      <Loaded query={query} rows={3}>
        {(pages) => {
          const leaving = pages[1]?.environments.filter((each) => !selects(mirror, each)) ?? [];
          const rows = [...leaving, ...pages[0]!.environments];
          const isCut = pages.some(({ nextPageToken }) => nextPageToken !== '');
          return (
            <>
              {rows.length > 0 && (
                <Table
                  label="Selected environments"
                  rows={rows}
                  columns={{
                    Environment: ({ name }) => <code>{name}</code>,
                    'At the target': (each) => (leaving.includes(each) ? withdrawal : <Tag tone="good">will be written</Tag>),
                    Content: ({ variables }) => contentOf(mirror, variables),
                  }}
                />
              )}
              {isCut && <Callout tone="warn">These are only the first environments. Further ones can be affected.</Callout>}
              {!isCut && rows.length === 0 && <Callout tone="warn">No environment matches yet.</Callout>}
            </>
          );
        }}
      </Loaded>
      <p className="muted">The mirror delivers at once, with your rights.</p>
    </>
  );
}
