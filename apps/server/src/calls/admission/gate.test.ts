import { EventEmitter } from 'node:events';

import { expect, test } from '@jest/globals';
import { Metadata } from '@grpc/grpc-js';

import { type CertificateIdentity, noCertificate } from '../../base/tls/certificate-identity.ts';
import { changeAccess } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { Callers } from '../callers/callers.ts';
import { AccessControl } from '../rights/access-control.ts';
import { apiServices, ruleOf } from '../rights/rules.ts';
import type { ForwardProofs } from './forward-proof.ts';
import { Gate } from './gate.ts';

const proofs = { verify: () => true } as unknown as ForwardProofs;

/** A call of the owner of a certificate. */
function callBy(name: Partial<CertificateIdentity>, path = '/envcli.v1.Environments/Get', forwardedBy?: string) {
  const metadata = new Metadata();
  if (forwardedBy !== undefined) {
    metadata.set('env-cli-forwarded-by', forwardedBy);
    metadata.set('env-cli-principal', 'alice');
    metadata.set('env-cli-forward-proof-bin', Buffer.alloc(32));
  }
  return Object.assign(new EventEmitter(), {
    certificate: (): CertificateIdentity | null => ({ ...noCertificate, hasCertificate: true, ...name }),
    metadata,
    cancelled: false,
    getDeadline: () => Infinity,
    getPath: () => path,
    clientAddress: () => '127.0.0.1:4711',
  });
}

const tokens = { generation: 0, known: () => null, prove: () => Promise.reject(new Error('no tokens')) };
const gateOf = (access: AccessControl): Gate =>
  new Gate({
    defaultDeadlineMs: 1_000,
    proofs,
    access,
    callers: new Callers(),
    tokens,
  });
const gate = gateOf(new AccessControl(FakeMember.alone()));

test('every method of the API has an access rule, and a call of another method is not admitted', () => {
  for (const service of apiServices)
    for (const { name } of service.methods) expect(ruleOf(`/${service.typeName}/${name}`)).toBeDefined();
  expect(() => gate.admitMessage(callBy({ principal: 'alice' }, '/envcli.v1.Environments/Unknown'))).toThrow('no access rule');
});

test('a member without TLS refuses access tokens, even if it knows them', async () => {
  const proof = { id: 'token 1', identity: { principal: 'service:default/web', groups: [] }, issuedAtMs: 0, endMs: Infinity };
  const plain = new Gate({
    defaultDeadlineMs: 1_000,
    proofs,
    callers: new Callers(),
    access: new AccessControl(FakeMember.alone()),
    tokens: { generation: 0, known: () => proof, prove: () => Promise.resolve(proof) },
  });
  const call = callBy({ principal: 'alice' });
  call.certificate = () => null;
  call.metadata.set('authorization', 'Bearer secret');
  await expect(plain.admit(call, {})).rejects.toThrow('token-unencrypted');
  await expect(plain.prove(call)).rejects.toThrow('token-unencrypted');
});

test('only a member can forward a call for another principal, and only in its own name', () => {
  const path = '/envcli.v1.Environments/Get';
  const member = { principal: 'member 2', memberId: 2 };
  expect(gate.admitMessage(callBy(member, path, '2'))).toMatchObject({ principal: 'alice', forwardedBy: 2 });
  expect(() => gate.admitMessage(callBy(member, path, '3'))).toThrow('forward-unproven');
  expect(() => gate.admitMessage(callBy({ principal: 'bob' }, path, '2'))).toThrow('forward-unproven');
});

test.each([
  ['its identity is blocked', { blocked: true, issuedAfterMs: 0 }],
  ['its certificate is older than the identity may use', { blocked: false, issuedAfterMs: 1 }],
])('the certificate of a running call proves nothing as soon as %s', async (_when, limit) => {
  const member = FakeMember.alone();
  const access = new AccessControl(member);
  const running = gateOf(access);
  const calls = ['eve', 'bob'].map((principal) => callBy({ principal }));
  const refusals = () => calls.map((call) => running.refusalOfProof(call)?.refusal.code);
  expect(refusals()).toEqual([undefined, undefined]);
  await changeAccess(member, [{ kind: 'limit-identity', limit: { principal: 'eve', ...limit } }]);
  await access.refresh('any');
  expect(refusals()).toEqual(['identity-blocked', undefined]);
  access.close();
});
