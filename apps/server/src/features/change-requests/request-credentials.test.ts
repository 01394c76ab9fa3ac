import { AccessRules } from '@env-cli/access';
import { expect, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { credentialFieldOf, hasEnded } from './request-credentials.ts';
import { requestStateOf } from './request-state.ts';

const dayMs = 86_400_000;
const state = { ...requestStateOf(FakeMember.alone().tables, null), nowMs: 100 * dayMs };

function rulesWith(settings: string | null): AccessRules {
  const issuers = settings === null ? [] : [{ name: 'corp', settings, madeBy: 'root', reason: '', madeAtMs: 0 }];
  return new AccessRules(1, 'on', [], issuers);
}

const cases = [
  // what                                                    principal        role        days  issuer   ended
  ['an author ends with its certificate', 'dev', 'author', 90, 'first', true],
  ['an author lasts as long as its certificate', 'dev', 'author', 101, 'first', false],
  ['an approval outlasts its certificate', 'lea', 'approver', 90, 'first', false],
  ['an author outlasts a certificate for one day', 'job', 'author', 1, 'first', false],
  ['an author outlasts a SPIFFE certificate', 'spiffe://corp/job', 'author', 7, null, false],
  ['an author outlasts the token of its issuer', 'corp:job', 'author', 1, 'first', false],
  ['an author ends with its issuer', 'corp:job', 'author', 1, null, true],
  ['an approval ends with the settings of its issuer', 'corp:lea', 'approver', 1, 'narrower', true],
] as const;

test.each(cases)('%s', (_what, principal, role, days, settings, isEnded) => {
  const caller = { principal, proof: '', identityStartMs: 0, identityEndMs: days * dayMs };
  const actor = { principal, groups: [], ...credentialFieldOf(state, rulesWith('first'), caller, role) };
  expect([actor.credential !== undefined, hasEnded(state, rulesWith(settings), actor, 1)]).toEqual([true, isEnded]);
});

test('an actor without a stored credential ends with its issuer, but not with its settings', () => {
  const actor = { principal: 'corp:lea', groups: [] };
  expect(['other', null].map((settings) => hasEnded(state, rulesWith(settings), actor, 1))).toEqual([false, true]);
});
