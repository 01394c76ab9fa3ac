import { ByteReader } from '@env-cli/support';

import { EnvCliError, noDetails } from '../errors/error.ts';

/** A cluster between two restores. Revisions can be compared only within one history. A later restore has a higher epoch. */
export interface History {
  /** 32 hexadecimal digits. */
  readonly clusterId: string;
  readonly epoch: number;
}

const tokenFormat = 1;
const clusterIdBytes = 16;

/** Read tokens and resume tokens of all versions begin with their format, kind, cluster and epoch. Null for another string. */
export function historyOfToken(token: string): History | null {
  const reader = new ByteReader(Buffer.from(token.slice(0, 48), 'base64url'));
  try {
    if (reader.u8() !== tokenFormat) return null;
    reader.u8();
    return { clusterId: Buffer.from(reader.raw(clusterIdBytes)).toString('hex'), epoch: reader.varint() };
  } catch {
    return null;
  }
}

/** Whether a restore has replaced `found` by `known`. */
export function isReplaced(found: History, known: History): boolean {
  return found.clusterId === known.clusterId && found.epoch < known.epoch;
}

/** The outage while a member from before a restore responds. */
export function replacedCluster(found: History, known: History): EnvCliError {
  return outage(
    'replaced-cluster',
    `the member has the state from before a restore (epoch ${found.epoch}, and the values are from epoch ${known.epoch})`,
    'Stop it, and start the restored members. To keep its state instead, create a backup of it and restore that. ' +
      'If this client has followed a drill or another copy by mistake, remove its cache and its files, and restart it.',
  );
}

/** The outage while a new cluster without the environments responds. */
export function emptyCluster(found: History, known: History): EnvCliError {
  return outage(
    'empty-cluster',
    `the values are from cluster ${known.clusterId}, and cluster ${found.clusterId} at its address does not have them`,
    'Restore a backup of the first cluster, or create the environments in the new one.',
  );
}

/** The outage while another history refuses a credential that it has never known. */
export function lostAccess(refusal: EnvCliError): EnvCliError {
  const [lost, next] =
    refusal.reason === 'TOKEN_REJECTED'
      ? [
          'token',
          "Repeat its grants with 'env-cli access grant', and then give it a new token from 'env-cli token create', or add its issuer again.",
        ]
      : ['grant', "Repeat its grants with 'env-cli access grant'."];
  return outage(
    'lost-access',
    `the cluster was restored or replaced, and does not know the ${lost} of this client`,
    next,
    refusal,
  );
}

const problems = ['replaced-cluster', 'empty-cluster', 'lost-access'] as const;
export type HistoryProblem = (typeof problems)[number];

/** Which of the outages above an error is. */
export function historyProblemOf({ details }: EnvCliError): HistoryProblem | undefined {
  return problems.find((problem) => problem === details.metadata['cause']);
}

/** The message contains the next step, because logs show only the message. */
function outage(problem: HistoryProblem, message: string, next: string, cause?: EnvCliError): EnvCliError {
  const details = { ...noDetails, metadata: { cause: problem, history: 'other' } };
  return new EnvCliError({ reason: 'UNREACHABLE', message: `${message}. ${next}`, next, details, cause });
}
