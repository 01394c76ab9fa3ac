import { timestampMs } from '@bufbuild/protobuf/wkt';
import { DeliveryState, DriftPolicy, type EnvironmentDelivery, type Mirror, type MirrorRun } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { namespace } from '../base/place.ts';
import { counted } from '../base/wording.ts';
import { Dialog, openDialog } from '../controls/dialog.tsx';
import { Checkbox } from '../controls/fields.tsx';
import { Light } from '../controls/labels.tsx';
import { Table } from '../controls/page.tsx';
import { Callout, Loaded } from '../controls/states.tsx';
import { DeliveryDetails } from './deliveries.tsx';
import { useRun } from './mirror-run.ts';
import { deliveryHealth } from './mirror-state.ts';

const pageSize = 1_000;
const rowsMax = 100;

const effects: Readonly<Record<number, string>> = {
  [DriftPolicy.REPORT]: 'reports',
  [DriftPolicy.IMPORT]: 'imports',
};

export function RepairDialog({ mirror }: { readonly mirror: Mirror }): ReactNode {
  const effect = effects[mirror.drift];
  return (
    <Dialog
      title={`Repair the target of ${mirror.name}`}
      action="Compare and repair"
      onSubmit={(form) => openDialog(<RepairRun mirror={mirror} overwrite={form('overwrite') !== ''} />)}
    >
      <p>The mirror reads its target now, and {effect ?? 'overwrites'} the changes of other programs.</p>
      {effect && <Checkbox name="overwrite" label="Overwrite the changes this time" hint="The policy of the mirror stays." />}
    </Dialog>
  );
}

function RepairRun({ mirror, overwrite }: { readonly mirror: Mirror; readonly overwrite: boolean }): ReactNode {
  const { name } = mirror;
  const query = useRun(['repair', name], (runId, signal) =>
    api.mirrors.repair({ namespace, name, overwrite, runId }, { signal }),
  );
  return (
    <Dialog title={`Repair of ${name}`} isWide>
      <Loaded query={query} rows={3}>
        {({ run }) =>
          run?.done ? (
            <RepairResult mirror={mirror} run={run} />
          ) : (
            <Callout tone="accent">
              {counted(run?.comparedCount ?? 0, 'environment')} compared so far. Keep this dialog open.
            </Callout>
          )
        }
      </Loaded>
    </Dialog>
  );
}

function RepairResult({ mirror, run }: { readonly mirror: Mirror; readonly run: MirrorRun }): ReactNode {
  const query = useQuery({ queryKey: ['repaired', run.id], queryFn: () => resultOf(mirror.name, timestampMs(run.startTime!)) });
  return (
    <Loaded query={query} rows={3}>
      {({ rows, repairedCount, behindCount }) => (
        <>
          <Callout tone={behindCount > 0 || run.problem !== '' ? 'warn' : 'good'}>
            <output>
              {counted(repairedCount, 'object was', 'objects were')} repaired.
              {behindCount > 0 && ` ${counted(behindCount, 'environment is', 'environments are')} not up to date.`}
              {run.problem !== '' && ` Drift can remain: ${run.problem}`}
            </output>
          </Callout>
          {rows.length > 0 && (
            <Table
              label="Repairs"
              rows={rows}
              columns={{
                Environment: ({ environment }) => <code>{environment}</code>,
                State: (delivery) => <Light {...deliveryHealth(delivery, mirror)} />,
                Details: (delivery) => <DeliveryDetails delivery={delivery} />,
              }}
            />
          )}
          {rows.length === rowsMax && <small>These are the first {rowsMax} environments.</small>}
        </>
      )}
    </Loaded>
  );
}

async function resultOf(name: string, startMs: number) {
  const result = { rows: [] as EnvironmentDelivery[], repairedCount: 0, behindCount: 0 };
  let pageToken = '';
  do {
    const page = await api.mirrors.status({ namespace, name, pageSize, pageToken });
    for (const delivery of page.environments) {
      const drift = delivery.drift.filter(({ repaired, time }) => !repaired || timestampMs(time!) >= startMs);
      const isBehind = delivery.state !== DeliveryState.SYNCED;
      result.repairedCount += drift.filter(({ repaired }) => repaired).length;
      if (isBehind) result.behindCount++;
      if ((isBehind || drift.length > 0) && result.rows.length < rowsMax) result.rows.push({ ...delivery, drift });
    }
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return result;
}
