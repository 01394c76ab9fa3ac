import { expect, test } from '@jest/globals';

import { noCertificate } from '../../../base/tls/certificate-identity.ts';
import { ClientCertificates, clientCertificatesMax } from '../../../base/tls/client-certificates.ts';
import { reportedClients, reportedClientsMax } from './reported-clients.ts';

const dayMs = 86_400_000;
const identity = (principal: string, days: number) => ({ ...noCertificate, principal, endMs: days * dayMs });

test('a member remembers only certificates that a person renews, and for a week', () => {
  const clients = new ClientCertificates(0);
  for (const each of [
    identity('job', 2),
    identity('short', 1),
    identity('spiffe://a/b', 9),
    { ...identity('m', 9), memberId: 1 },
  ])
    clients.note(each, 0);
  expect(clients.recent(7 * dayMs).uses.map(({ principal }) => principal)).toEqual(['job']);
  expect(clients.recent(8 * dayMs)).toEqual({ uses: [], sinceMs: dayMs });
});

test('at its limit, a member forgets the oldest uses of certificates, and reports a shorter period and the omission', () => {
  const clients = new ClientCertificates(0);
  for (let at = 1; at <= clientCertificatesMax + 1; at++) clients.note(identity(`job-${at}`, 2), at);
  const recent = clients.recent(dayMs);
  expect([recent.uses.length, recent.sinceMs]).toEqual([clientCertificatesMax / 2 + 1, clientCertificatesMax / 2]);
  const report = reportedClients({ ...recent, open: new Set() }, dayMs);
  expect([report.clientCertificates.length, report.clientCertificatesOmitted]).toEqual([reportedClientsMax, true]);
});

test.each([
  [1, false, 1],
  [1, true, 2],
  [3, false, 2],
])('with a successor used at time 2, a certificate used at %i (connected: %s) makes a report of %i', (usedMs, isOpen, count) => {
  const clients = new ClientCertificates(0);
  const old = clients.note(identity('job', 2), usedMs)!;
  clients.note(identity('job', 365), 2);
  expect(reportedClients({ ...clients.recent(3), open: new Set(isOpen ? [old] : []) }, 3).clientCertificates).toHaveLength(count);
});
