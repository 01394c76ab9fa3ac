import { resolve } from 'node:path';

import { type CommandBody } from '@env-cli/environments';
import { fileDefinition } from '@env-cli/provider-file';

import type { Log } from '../../../base/observability/log.ts';
import { internalProposal } from '../../../calls/requests/internal-proposal.ts';
import { type Member, MemberUnavailable } from '../../../member/member.ts';

/** The name of the default mirror of a new cluster. */
const name = 'files';
const attemptMs = 5_000;
const attemptsMax = 60;
const waitMs = 500;

/** Creates the default mirror of a new cluster, which writes the namespace `default` to dotenv files. */
export async function createDefaultMirror(member: Member, directory: string, log: Log): Promise<void> {
  const path = resolve(directory);
  const body: CommandBody = {
    kind: 'create-mirror',
    definition: {
      name,
      prefix: '',
      labels: [],
      ...fileDefinition(path, 'dotenv'),
      onLeave: 'delete',
      onDrift: 'overwrite',
      deleteShareMaxPercent: 50,
      paused: false,
    },
  };
  for (let attempt = 1; attempt <= attemptsMax; attempt++) {
    try {
      const principal = `member ${member.identity.memberId}`;
      const { result } = await member.propose(internalProposal(body, { principal }), performance.now() + attemptMs);
      if (result.kind === 'refused' && result.refusal.code !== 'mirror-exists') {
        log.warn({ mirror: name, directory: path, why: result.refusal.code }, 'the default mirror could not be created');
      } else
        log.info(
          { mirror: name, directory: path },
          'the default mirror writes the environments of the namespace default to a directory',
        );
      return;
    } catch (error) {
      if (!(error instanceof MemberUnavailable)) throw error;
      if (error.code === 'stopping') return;
      // There is no leader yet, or the result is unknown. A second creation is refused, so it is safe to repeat.
      await new Promise((done) => setTimeout(done, waitMs));
    }
  }
  log.warn(
    { mirror: name, directory: path },
    'the default mirror was not created, because the cluster accepted no command. Create it with env-cli mirror create',
  );
}
