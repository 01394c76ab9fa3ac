import { readAccessRules, readPerson } from '@env-cli/access';
import { formatLoginLink } from '@env-cli/connections';
import { refusalOfPersonEdit } from '@env-cli/environments';
import { readProgress } from '@env-cli/keyspace';
import { Inject, Injectable } from '@nestjs/common';

import { OPTIONS, type OptionValues } from '../../base/options/table.ts';
import { TLS, type TlsIdentity } from '../../base/tls/tls-identity.ts';
import { AUDIT, type Audit } from '../../calls/audit/audit.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import type { Keyring } from '../../calls/secrets/keyring.ts';
import { KEYRING } from '../../calls/secrets/open-secrets.ts';
import { commandToSaveKey } from '../../calls/secrets/own-key.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { raiseEmergencyAlarm } from './emergency-access.ts';
import { whileRulesChange } from '../access/token-rights.ts';
import { type Invitation, newLoginLink, planInvitation } from '../people/invitation.ts';
import { loginWayOf } from '../people/login-way.ts';
import { PeopleChanges } from '../people/people-changes.ts';

const timeoutMs = 15_000;

export type LocalInvitation = Omit<Invitation, 'grants'> & { readonly admin: boolean };

/** Creates login links for the user of the member's machine, without a check of rights. It needs a quorum. */
@Injectable()
export class LocalInvitations {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(PeopleChanges) private readonly changes: PeopleChanges,
    @Inject(AUDIT) private readonly audit: Audit,
    @Inject(OPTIONS) private readonly options: OptionValues,
    @Inject(KEYRING) private readonly keyring: Keyring | null,
    @Inject(TLS) private readonly tls: TlsIdentity | null,
  ) {}

  /** Rejects with `Refused` or `MemberUnavailable`. */
  async invite({ admin, ...invitation }: LocalInvitation): Promise<{ readonly url: string; readonly notes: readonly string[] }> {
    const { member } = this;
    const { name, reset } = invitation;
    const [way, { secret, stored }] = [loginWayOf(this.options, this.tls), newLoginLink('')];
    const [principal, deadline] = [`member ${member.identity.memberId}`, performance.now() + timeoutMs];
    const malformed = refusalOfPersonEdit({ ...stored, name, startsTerm: true, allowsCertificate: false, resets: false });
    if (malformed?.code === 'invalid') throw new Refused(malformed);
    const grants = admin ? [{ subject: name, role: 'admin', namespace: '*', names: '', untilMs: 0, targets: [] } as const] : [];
    const notes = await whileRulesChange(async () => {
      const { rules, isInUse, plan } = await member.read(
        { freshness: { kind: 'strong' }, appliedIndex: 0, deadline },
        (tables) => {
          const found = readAccessRules(tables, readProgress(tables).accessVersion);
          // Until the first login, a lost or expired login link is no emergency.
          const hasLoggedIn = (subject: string): boolean =>
            readPerson(tables, subject)?.credentials.some(({ kind }) => kind === 'login') ?? true;
          return {
            rules: found,
            isInUse: found.grants.some(({ role, subject }) => role === 'admin' && hasLoggedIn(subject)),
            plan: planInvitation(tables, found, { ...invitation, grants }, stored),
          };
        },
      );
      // The alarm comes first, so that no login link gets past the administrators without one.
      if (isInUse) await raiseEmergencyAlarm(member);
      await this.changes.proposeAs(principal, plan.edits, rules.version || null, deadline);
      return [
        ...plan.notes,
        ...(isInUse
          ? [
              `The cluster has an administrator, so this has raised an alarm. Clear it with 'env-cli cluster alarms --clear emergency-access:${member.identity.memberId}'.`,
            ]
          : []),
        ...(rules.mode === 'on'
          ? []
          : ["Access control is not on, so clients without a login can still do everything. See 'env-cli access status'."]),
      ];
    });
    const object = `${reset ? 'reset' : 'invite'} ${name}${admin ? ' as an administrator' : ''} with the login link ${stored.id}`;
    this.audit.record({ verb: 'grant', outcome: 'allowed', principal, object });
    const save = commandToSaveKey(this.options, this.keyring?.status().masterKey ?? '');
    const aboutKey =
      save === null ? [] : [`A backup is useless without the master key. Save it now. This command prints it: ${save}`];
    return { url: formatLoginLink({ ...way, secret }), notes: [...notes, ...aboutKey] };
  }
}
