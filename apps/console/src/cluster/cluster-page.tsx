import { type ClusterStatusResponse, LossScope, type MemberReport, MemberRole } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import { Server } from 'lucide-react';
import type { ReactNode } from 'react';
import { Link } from 'wouter';

import { api } from '../api/clients.ts';
import { useMissingRight } from '../api/identity.ts';
import { pollMs } from '../api/queries.ts';
import { capitalized, counted, enumName, formatBytes, formatNumber } from '../base/wording.ts';
import { Command } from '../controls/command.tsx';
import { Facts, Light, Tag } from '../controls/labels.tsx';
import { Page, Section } from '../controls/page.tsx';
import { Allowed, Callout, Loaded } from '../controls/states.tsx';
import { useMirrors } from '../mirrors/mirror-queries.ts';
import { MirrorCard } from '../mirrors/mirror-problems.tsx';
import { mirrorHealth } from '../mirrors/mirror-state.ts';
import { RegionCards } from '../regions/region-cards.tsx';
import { useOwnRegion, WithRegions } from '../regions/region-status.tsx';
import { DoctorFindings } from './doctor-findings.tsx';
import { HeaviestCallers, useCallers } from './heaviest-callers.tsx';
import type { TimedStatus } from './member-facts.ts';

export function ClusterPage(): ReactNode {
  const [missing, region, mirrors] = [useMissingRight(), useOwnRegion(), useMirrors(pollMs)];
  const noInspect = missing('inspect');
  const query = useQuery({
    queryKey: ['cluster'],
    queryFn: async (): Promise<TimedStatus> => {
      const sentMs = Date.now();
      return { status: await api.cluster.status({ allMembers: true }), sentMs, receivedMs: Date.now() };
    },
    refetchInterval: pollMs,
    enabled: noInspect === null,
  });
  const failed = mirrors.data?.filter((mirror) => mirrorHealth(mirror).tone === 'bad') ?? [];
  const callers = useCallers();
  const findings = <DoctorFindings status={query} callers={callers} />;
  return (
    <Page
      title="Cluster"
      tags={
        query.data && (
          <>
            <Tag>{query.data.status.clusterId}</Tag>
            <Tag>feature level {query.data.status.featureLevel}</Tag>
          </>
        )
      }
    >
      {noInspect !== null && findings}
      <Allowed missing={noInspect}>
        <Loaded query={query}>{({ status }) => <Members status={status}>{findings}</Members>}</Loaded>
        <HeaviestCallers seen={callers} />
        {region && (
          <Section
            title="Regions"
            action={
              <Link className="button small" href="/regions">
                Details
              </Link>
            }
          >
            <WithRegions>{(status) => <RegionCards status={status} />}</WithRegions>
          </Section>
        )}
        <Section title="Failed deliveries">
          {missing('read') ?? (
            <Loaded query={mirrors} rows={1}>
              {({ length }) =>
                failed.length === 0 ? (
                  <Light tone="good">None, in {counted(length, 'mirror')} of this namespace</Light>
                ) : (
                  failed.map((mirror) => <MirrorCard key={mirror.name} mirror={mirror} />)
                )
              }
            </Loaded>
          )}
        </Section>
        <Section title="Change members, keys or the quota">
          <div className="cards">
            {['member', 'cluster keys', 'cluster quota'].map((verb) => (
              <Command key={verb}>{`env-cli help ${verb}`}</Command>
            ))}
          </div>
        </Section>
      </Allowed>
    </Page>
  );
}

function Members({ status, children }: { readonly status: ClusterStatusResponse; readonly children: ReactNode }): ReactNode {
  const { members, alarms, stateBytes, quotaBytes } = status;
  const commitIndex = Math.max(...members.map((each) => Number(each.status?.commitIndex ?? 0)));
  const isHealthy =
    alarms.length === 0 &&
    status.missingVoters === 0 &&
    members.every((each) => each.status !== undefined && !each.status.health?.warnings.length);
  const survived = status.survival.findLast(({ survives }) => survives);
  return (
    <>
      <Facts
        look="figures"
        facts={{
          Members:
            status.leaderId === 0n ? (
              <Light tone="bad">No leader</Light>
            ) : (
              <Light tone={isHealthy ? 'good' : 'warn'}>{isHealthy ? 'Healthy' : 'Needs attention'}</Light>
            ),
          'Survives the loss of': survived ? `Any one ${enumName(LossScope, survived.scope)}` : 'No member',
          Revision: formatNumber(status.revision),
          Quota: (
            <>
              {formatBytes(stateBytes)} <small>of {formatBytes(quotaBytes)}</small>
              <progress aria-label="Used quota" value={Number(stateBytes)} max={Number(quotaBytes)} />
            </>
          ),
        }}
      />
      {children}
      {[...Map.groupBy(members, ({ member }) => member!.region)].map(([region, reports]) => (
        <Section key={region} title={region === '' ? 'Members' : `Members in ${region}`}>
          <div className="cards">
            {reports.map((report) => (
              <MemberCard key={report.member!.memberId} report={report} commitIndex={commitIndex} />
            ))}
          </div>
        </Section>
      ))}
    </>
  );
}

function MemberCard({
  report: { member, status, error },
  commitIndex,
}: {
  readonly report: MemberReport;
  readonly commitIndex: number;
}): ReactNode {
  const lag = Math.max(0, commitIndex - Number(status?.appliedIndex ?? 0));
  const title = `Member ${member!.memberId}`;
  return (
    <article className="card stack tight" aria-label={title}>
      <div className="line">
        <Server />
        <h3 className="grow">{title}</h3>
        {status ? (
          <Tag tone={status.role === MemberRole.LEADER ? 'accent' : 'neutral'}>
            {capitalized(enumName(MemberRole, status.role))}
          </Tag>
        ) : (
          <Tag tone="bad">Unreachable</Tag>
        )}
      </div>
      <Facts
        facts={{
          Address: <code>{member!.apiAddress || member!.peerAddress}</code>,
          Zone: member!.zone,
          Lag: status && (
            <Light tone={lag === 0 ? 'good' : 'accent'}>{lag === 0 ? 'None' : counted(lag, 'entry', 'entries')}</Light>
          ),
          Version: status?.version,
          'Node.js': status?.nodeVersion,
          OpenSSL: status?.opensslVersion,
          Disk: status && formatBytes(status.storeBytes + status.logBytes),
        }}
      />
      {error && <Callout tone="bad">{error}</Callout>}
    </article>
  );
}
