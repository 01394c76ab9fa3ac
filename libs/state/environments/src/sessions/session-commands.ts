import { sessionShareLevel, type StateTransaction } from '@env-cli/keyspace';
import { unreachable } from '@env-cli/support';

import type { Command, CommandBody } from '../commands/command.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import type { StateCaches } from '../apply/state-caches.ts';
import type { CommandResult } from '../results/command-result.ts';
import { fingerprintKindOf } from './write-fingerprint.ts';

/** The principal of all clients without a certificate. The API distinguishes them by their addresses. */
export const unauthenticatedPrincipal = 'unauthenticated';

/** Whether a principal is a client that has proved who it is. The names of members and of their workers contain a space. */
export function isIdentified(principal: string): boolean {
  return principal !== unauthenticatedPrincipal && !principal.includes(' ');
}

/** Number of sessions for one client: a tenth of all sessions. */
export function clientSessionsMaxOf({ sessionsMax }: Pick<Limits, 'sessionsMax'>): number {
  return Math.max(1, Math.floor(sessionsMax / 10));
}

/** Applies changes of sessions. */
export class SessionCommands {
  readonly #transaction: StateTransaction;
  readonly #caches: StateCaches;

  constructor(transaction: StateTransaction, caches: StateCaches) {
    this.#transaction = transaction;
    this.#caches = caches;
  }

  apply(
    { principal }: Command,
    body: Extract<CommandBody, { readonly kind: 'open-session' | 'keep-session' | 'close-session' }>,
    limits: Limits,
  ): CommandResult {
    const { sessions, progress } = this.#transaction;
    const { revision } = progress;
    const unknown: CommandResult = { kind: 'refused', refusal: { code: 'session-unknown' } };
    switch (body.kind) {
      case 'open-session': {
        const clientMax = this.#countsSessionsOf(principal) ? clientSessionsMaxOf(limits) : null;
        const opened = sessions.open(body.session, principal, limits, {
          principalSessionsMax: clientMax,
          fingerprintKind: fingerprintKindOf(this.#caches),
          federationVersion: this.#caches.federation?.version,
        });
        if (opened === 'taken') return unknown;
        if (opened === 'too-many') return { kind: 'refused', refusal: { code: 'too-many-sessions', max: limits.sessionsMax } };
        if (opened === 'too-many-of-principal') {
          const refusal = { code: 'too-many-client-sessions', client: `principal ${principal}`, max: clientMax! } as const;
          return { kind: 'refused', refusal };
        }
        return { kind: opened === 'opened' ? 'applied' : 'unchanged', revision };
      }
      case 'keep-session':
        return sessions.keepAlive(body.session, principal, limits) ? { kind: 'applied', revision } : unknown;
      case 'close-session':
        return sessions.close(body.session, principal, limits) ? { kind: 'applied', revision } : unknown;
      default:
        return unreachable(body);
    }
  }

  #countsSessionsOf(principal: string): boolean {
    return principal !== unauthenticatedPrincipal && (this.#caches.identity?.featureLevel ?? 0) >= sessionShareLevel;
  }
}
