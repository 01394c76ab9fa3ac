import { type Finding, FindingKind } from '@env-cli/wire/messages';
import type { ReactNode } from 'react';
import { Link } from 'wouter';

import { commandOf, routeOf } from '../base/place.ts';
import { enumName, formatDay } from '../base/wording.ts';
import { EnvironmentLink } from '../controls/environment-link.tsx';
import { Tag } from '../controls/labels.tsx';
import { Table } from '../controls/page.tsx';
import { Callout } from '../controls/states.tsx';

const warnings = new Set<FindingKind>([FindingKind.EXPIRING, FindingKind.AGE_UNKNOWN, FindingKind.DOUBTFUL]);

export function FindingTag({ finding: { kind, problem } }: { readonly finding: Finding }): ReactNode {
  return (
    <Tag tone={warnings.has(kind) ? 'warn' : 'bad'} title={problem}>
      {enumName(FindingKind, kind)}
    </Tag>
  );
}

/** `isCandidate`: the findings of a schema that is not saved. A link would discard it. */
export function FindingTable({
  rows,
  isCandidate = false,
}: {
  readonly rows: readonly Finding[];
  readonly isCandidate?: boolean;
}): ReactNode {
  if (rows.length === 0) return null;
  return (
    <Table<Finding>
      label="Findings"
      rows={rows}
      columns={{
        Environment: ({ environment }) => (isCandidate ? <code>{environment}</code> : <EnvironmentLink name={environment} />),
        Variable: ({ variable }) => variable && <code>{variable}</code>,
        Finding: (finding) => <FindingTag finding={finding} />,
        Problem: ({ problem }) => <p>{problem}</p>,
        ...(!isCandidate && {
          Expiry: ({ expireTime }) => expireTime && formatDay(expireTime.seconds),
          Schema: ({ policy }) => policy,
        }),
      }}
    />
  );
}

export function FrozenNotes({ findings }: { readonly findings: readonly Finding[] }): ReactNode {
  return (
    <div className="section">
      {findings
        .filter(({ kind }) => kind === FindingKind.FROZEN)
        .map(({ environment, problem }) => (
          <Callout
            key={environment}
            tone="bad"
            action={
              <Link className="button small" href={routeOf(environment, { tab: 'links' })}>
                Show the links
              </Link>
            }
          >
            <p>
              <strong>{environment} is frozen:</strong> {problem}.
            </p>
            <p>
              It gets no changes from its sources until you fix the cause. To keep its values without links, run{' '}
              <code>{commandOf('link', 'detach', environment)}</code>.
            </p>
          </Callout>
        ))}
    </div>
  );
}
