import { type CommandBody } from '@env-cli/environments';
import { toRevision } from '@env-cli/keyspace';
import { type CustodyChange, encodeStatus } from '@env-cli/mirroring';
import type { DeliveryReport, MirrorRecord, ReportSink } from '@env-cli/outbox';
import { encodeUtf8, unreachable } from '@env-cli/support';

import { internalProposal } from '../../../calls/requests/internal-proposal.ts';
import type { Member, MonotonicMs } from '../../../member/member.ts';

/** Time limit for the proposal of a report, in milliseconds. Without a report, the delivery stays pending. */
const reportTimeoutMs = 10_000;

/** The principal of reports in the log. */
const principal = 'mirror worker';

/** Proposes the reports of the outbox worker as commands. */
export class MemberReportSink implements ReportSink {
  readonly #member: Member;
  #pending = 0;

  constructor(member: Member) {
    this.#member = member;
  }

  /** Number of reports that wait for their result. */
  get pending(): number {
    return this.#pending;
  }

  async propose(term: number, reports: readonly DeliveryReport[]): Promise<void> {
    const deadline = performance.now() + reportTimeoutMs;
    await Promise.all(reports.map((report) => this.#propose(bodyOf(report, term), deadline)));
  }

  async record({ namespace, definition }: MirrorRecord, change: CustodyChange): Promise<boolean> {
    const proposal = internalProposal({ kind: 'change-custody', mirror: definition.name, change }, { principal, namespace });
    return await this.#member.propose(proposal, performance.now() + reportTimeoutMs).then(
      ({ result }) => result.kind !== 'refused',
      () => false,
    );
  }

  async #propose(body: CommandBody, deadline: MonotonicMs): Promise<void> {
    this.#pending++;
    try {
      await this.#member.propose(internalProposal(body, { principal }), deadline);
    } finally {
      this.#pending--;
    }
  }
}

function bodyOf(
  { kind, mirror, environment, revision, enqueuedIndex, contentHash, remoteVersion, status }: DeliveryReport,
  term: number,
): CommandBody {
  const report = { mirror, environment, revision: toRevision(revision), enqueuedIndex, term };
  switch (kind) {
    case 'delivered': {
      const isPlain = status.variables.length === 0 && status.state === 'SYNCED' && status.reason === '' && !status.choice;
      const detail = isPlain ? new Uint8Array() : encodeStatus(status);
      return { kind: 'delivered', ...report, contentHash, remoteVersion: encodeUtf8(remoteVersion), detail };
    }
    case 'withdrawn':
      return { kind: 'withdrawn', ...report };
    case 'failed':
      return { kind: 'delivery-failed', ...report, status: status.state, detail: encodeStatus(status) };
    default:
      return unreachable(kind);
  }
}
