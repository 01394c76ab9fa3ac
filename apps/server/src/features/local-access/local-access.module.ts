import { resolve } from 'node:path';

import { shellWord } from '@env-cli/support';
import { Module } from '@nestjs/common';

import { LOG } from '../../base/observability/log.ts';
import { OPTIONS } from '../../base/options/table.ts';
import { background, STOPPING } from '../../base/providers.ts';
import { serverCommand } from '../../base/server-command.ts';
import { AUDIT } from '../../calls/audit/audit.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import { SECRETS } from '../../calls/secrets/secrets.ts';
import { MEMBER } from '../../member/member.ts';
import { PeopleModule } from '../people/people.module.ts';
import { grantEmergencyAccess, refusedResponse } from './emergency-access.ts';
import { EmergencySocket } from './emergency-socket.ts';
import { ensureFirstAdmin } from './first-admin.ts';
import { exportKey } from './key-export.ts';
import { LocalInvitations } from './local-invitations.ts';

/** The access that the owner of a member's machine gives: the first administrator, login links, and emergency access. */
@Module({
  imports: [PeopleModule],
  providers: [
    LocalInvitations,
    // It needs no secrets, but a member that is refused for its master key must not change the rules.
    background(
      [MEMBER, AccessControl, AUDIT, OPTIONS, LOG, STOPPING, LocalInvitations, SECRETS],
      (member, access, audit, options, log, stopping, invitations) => ({
        start: async () => {
          const firstAdmin = options['security.first_admin'];
          if (firstAdmin !== '' || options['server.standalone']) {
            await ensureFirstAdmin(member, firstAdmin, log, stopping);
            await access.refresh('any');
          }
          if (options['server.standalone'] && access.rules.grants.length === 0) {
            const command = `${serverCommand('invite')} NAME --admin --data-dir ${shellWord(resolve(options['server.data_dir']))}`;
            log.info(`no one has access yet. Invite the first administrator: ${command}`);
          }
          return EmergencySocket.open(options['server.data_dir'], log, async (request) => {
            try {
              if ('key' in request) return exportKey(request.key, options, audit);
              return 'invite' in request
                ? { problem: null, ...(await invitations.invite(request.invite)) }
                : await grantEmergencyAccess(member, audit, request);
            } catch (error) {
              return refusedResponse(error);
            }
          });
        },
        stop: (socket: EmergencySocket | null) => socket?.stop(),
      }),
    ),
  ],
})
export class LocalAccessModule {}
