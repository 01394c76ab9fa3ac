import type { AdoptionPlan, AdoptionReport } from '@env-cli/adoption';
import { DriftPolicy, RegionPolicy, type StuckMirror, StuckReason } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { Link } from 'wouter';

import { api } from '../api/clients.ts';
import { needsLogin } from '../api/problem.ts';
import { pollMs } from '../api/queries.ts';
import { withLabels } from '../base/option-labels.ts';
import { namespace } from '../base/place.ts';
import { useStore } from '../base/store.ts';
import { counted, formatNumber } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { closeDialog, Dialog, openDialog } from '../controls/dialog.tsx';
import { Callout, Failure, Loaded } from '../controls/states.tsx';
import { AdoptDialog } from './adopt-dialog.tsx';
import { Problems, Progress, ReportTables, scopeOf } from './adoption-report.tsx';
import { type AdoptionInput, adoptionRun, forgetAdoption, isComplete } from './adoption-run.ts';
import { useMirrors } from './mirror-queries.ts';

const stampsWait = { seconds: 1n };

export const openAdoption = (input: AdoptionInput): void =>
  openDialog(<AdoptDialog input={input} next={<AdoptionRunDialog />} />);

function dismiss(): void {
  closeDialog();
  forgetAdoption();
}

/** The progress or the report of the adoption of this tab. An incomplete one stays until the user repeats or dismisses it. */
export function AdoptionRunDialog(): ReactNode {
  const run = useStore(adoptionRun);
  if (run === null) return null;
  const onClose = isComplete(run) ? dismiss : closeDialog;
  return (
    <Dialog title={`Adoption by ${run.input['name']}`} isWide onClose={onClose}>
      {run.kind === 'running' && (
        <>
          <Progress progress={run.progress} />
          <p className="line">
            <span className="muted grow">You can close this dialog, but keep this tab open.</span>
            <Button onClick={run.stop}>Stop after this environment</Button>
          </p>
        </>
      )}
      {run.kind !== 'running' && !isComplete(run) && (
        <>
          <Callout tone="warn">
            <output>
              The adoption is incomplete.{' '}
              {run.kind === 'interrupted'
                ? 'This page was left before its end, so only some environments may be imported.'
                : `${run.kind === 'stopped' && run.error !== null ? 'At least ' : ''}${formatNumber(
                    run.kind === 'ended' ? run.report.environments.length : run.importedCount,
                  )} of ${counted(run.plan.environments.length, 'environment')} imported.`}{' '}
              Repeat it to adopt the rest.
            </output>
          </Callout>
          {run.kind === 'stopped' &&
            (needsLogin(run.error) ? <p>Your login ended during the import.</p> : <Failure error={run.error} />)}
          {run.kind === 'ended' && <Problems of={run.report.problems} />}
          <p className="line">
            <Button look="filled" onClick={() => openAdoption(run.input)}>
              Repeat
            </Button>
            <Button onClick={dismiss}>Dismiss</Button>
          </p>
        </>
      )}
      {run.kind === 'ended' && <Result plan={run.plan} report={run.report} onLeave={onClose} />}
    </Dialog>
  );
}

function causeOf({ reason, environment, error }: StuckMirror): string {
  if (reason === StuckReason.PAUSED) return 'It is paused. Choose “Resume” on its page.';
  return error === '' ? 'Its page shows the reason.' : `${environment && `${environment}: `}${withLabels(error)}`;
}

/** The values are in the cluster. The leader now tags the objects, also without this page. */
function Result({
  plan,
  report,
  onLeave,
}: {
  readonly plan: AdoptionPlan;
  readonly report: AdoptionReport;
  readonly onLeave: () => void;
}): ReactNode {
  const { name, drift, regions, standby, selector } = plan.survey.proposed;
  const query = useQuery({
    queryKey: ['mirrors', name, 'stamps'],
    queryFn: () => api.mirrors.wait({ namespace, names: [name], timeout: stampsWait }),
    refetchInterval: ({ state }) => state.data?.behind.length !== 0 && pollMs,
  });
  const pendingCount = useMirrors(pollMs).data?.find((each) => each.name === name)?.pendingCount;
  const link = (
    <Link className="link" href={`/mirrors/${name}`} onClick={onLeave}>
      {name}
    </Link>
  );
  return (
    <>
      <Loaded query={query} rows={1}>
        {({ behind, stuck: [stuck] }) => (
          <Callout tone={stuck ? 'bad' : behind.length > 0 ? 'accent' : report.problems.length > 0 ? 'neutral' : 'good'}>
            <output>
              The mirror {link}{' '}
              {stuck
                ? `cannot tag all objects, although their values are imported. ${causeOf(stuck)}`
                : behind.length > 0
                  ? `is tagging the objects${pendingCount ? ` of ${counted(pendingCount, 'environment')}` : ''}. It continues without this tab.`
                  : standby
                    ? `is ready for ${scopeOf(report)}. Nothing was imported, because this region is not their home.`
                    : `has adopted ${scopeOf(report)}${report.problems.length > 0 ? '' : `, and left ${counted(report.skipped.length, 'object')} alone`}.`}
            </output>
          </Callout>
        )}
      </Loaded>
      <div className="stack tight muted">
        {regions === RegionPolicy.FOLLOW_HOME && <p>Repeat the adoption in each region that can become the home.</p>}
        {selector === `mirror/${name}` && <p>It delivers the environments with the label {selector}.</p>}
        {drift === DriftPolicy.REPORT && (
          <p>
            It only reports changes by other programs. When they no longer write, let it overwrite them, with “Change” on its
            page.
          </p>
        )}
        <p>To leave, choose “Delete” on its page, with “Keep all, and remove the tags of env-cli”.</p>
      </div>
      <ReportTables report={report} />
    </>
  );
}
