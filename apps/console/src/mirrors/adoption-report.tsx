import { adoptionNoteOf } from '@env-cli/adoption';
import type { AdoptionReport } from '@env-cli/adoption';
import { type ReactNode, useState } from 'react';

import { withAdoptionLabels } from '../base/option-labels.ts';
import { counted, formatNumber } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Table } from '../controls/page.tsx';
import { Callout } from '../controls/states.tsx';
import type { AdoptionProgress } from './adoption-run.ts';

/** A store can have 20,000 objects, so a list grows on demand. */
const rowsPerStep = 100;
/** Problems stand above the fields that solve them. */
const problemsPerStep = 5;

function Growing<Row>({
  rows,
  step = rowsPerStep,
  children,
}: {
  readonly rows: readonly Row[];
  readonly step?: number;
  readonly children: (shown: readonly Row[]) => ReactNode;
}): ReactNode {
  const [count, setCount] = useState(step);
  return (
    <>
      {rows.length > 0 && children(rows.slice(0, count))}
      {rows.length > count && (
        <p>
          <Button look="small" onClick={() => setCount(count * 4)}>
            Show more ({formatNumber(rows.length - count)} left)
          </Button>
        </p>
      )}
    </>
  );
}

/** Such as `5 objects in 3 environments`. */
export function scopeOf({ environments }: AdoptionReport): string {
  const objects = environments.reduce((sum, { adoptedCount, ownedCount }) => sum + adoptedCount + ownedCount, 0);
  return `${counted(objects, 'object')} in ${counted(environments.length, 'environment')}`;
}

export function Progress({ progress }: { readonly progress: AdoptionProgress | undefined }): ReactNode {
  const { stage, done = 0, total = 0 } = progress ?? {};
  const share = `${formatNumber(done)} of ${counted(total, 'object')}`;
  return (
    <div className="stack tight">
      <output>{stage ? `${stage === 'plan' ? 'Checking' : 'Importing'}: ${share}` : 'Reading the store…'}</output>
      <progress aria-label="Progress" {...(total > 0 && { value: done, max: total })} />
    </div>
  );
}

export function Problems({ of }: { readonly of: readonly string[] }): ReactNode {
  return (
    <Growing rows={of} step={problemsPerStep}>
      {(shown) => (
        <Callout tone="bad">
          <div role="alert" className="stack tight">
            {shown.map((problem) => (
              <p key={problem}>{withAdoptionLabels(problem)}</p>
            ))}
          </div>
        </Callout>
      )}
    </Growing>
  );
}

export function ReportTables({ report }: { readonly report: AdoptionReport }): ReactNode {
  return (
    <>
      <Growing rows={report.environments}>
        {(rows) => (
          <Table
            label="Environments"
            rows={rows}
            columns={{
              Environment: ({ environment }) => <code>{environment}</code>,
              'In the store': ({ environment, storedName }) =>
                ![environment, '_'].includes(storedName) && <code>{storedName}</code>,
              Objects: ({ adoptedCount, ownedCount }) => formatNumber(adoptedCount + ownedCount),
              Note: adoptionNoteOf,
            }}
          />
        )}
      </Growing>
      <Growing rows={report.skipped}>
        {(rows) => (
          <Table
            label="Left alone"
            rows={rows}
            columns={{ 'Left alone': ({ key }) => <code>{key}</code>, Reason: ({ reason }) => withAdoptionLabels(reason) }}
          />
        )}
      </Growing>
    </>
  );
}
