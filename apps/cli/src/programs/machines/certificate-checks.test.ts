import { createAuthority, type Credential, issue } from '@env-cli/certificates';
import { expect, test } from '@jest/globals';

import { checkCertificates } from './certificate-checks.ts';
import type { Comparison } from './plan.ts';

const [a, b] = await Promise.all([createAuthority(), createAuthority()]);

/** The first CA signs the certificate, and all are trusted. */
async function filesOf(memberId: number, trusted: readonly Credential[]) {
  const { certificate } = await issue(trusted[0]!, { memberId, hosts: ['host'] }, 1);
  return { certificate, authorities: trusted.map((each) => each.certificate).join('\n') };
}

async function member(id: number, from: readonly Credential[], to: readonly Credential[], apiAddress = 'host:1') {
  const { certificate, authorities } = await filesOf(id, to);
  const files = { 'member.pem': certificate, 'ca.pem': authorities };
  return {
    wanted: { member: { id, name: `member-${id}` }, files, configuration: { apiAddress }, digest: 'new' },
    found: { ...(await filesOf(id, from)), record: { digest: null } },
  } as unknown as Comparison;
}

test('running members get certificates of a new CA only after all trust it', async () => {
  const atOnce = await Promise.all([1, 2].map((id) => member(id, [a], [b, a])));
  const inSteps = await Promise.all([1, 2].map((id) => member(id, [a, b], [b, a])));
  expect(() => checkCertificates(atOnce, atOnce)).toThrow('could not connect to the running member 2');
  expect(() => checkCertificates(atOnce, [])).not.toThrow();
  expect(() => checkCertificates(inSteps, inSteps)).not.toThrow();
});

test('a certificate of another CA or for another host is refused', async () => {
  const [good, foreign, moved] = await Promise.all([member(1, [a], [a]), member(2, [a], [b, a]), member(2, [a], [a], 'other:1')]);
  expect(() => checkCertificates([good, foreign], [])).toThrow('member-2/member.pem was not signed');
  expect(() => checkCertificates([good, moved], [])).toThrow('is not valid for other');
});
