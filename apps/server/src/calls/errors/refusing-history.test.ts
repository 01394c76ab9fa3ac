import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { changeAccess, grantOf, switchAccessOn } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { AccessControl } from '../rights/access-control.ts';
import { TokenProofs } from '../rights/token-proofs.ts';
import type { Refused } from './refusal.ts';
import { refusingHistory } from './refusing-history.ts';

test('a refusal names the epoch until an administrator has removed a grant of the caller, or an issuer', async () => {
  const member = FakeMember.alone();
  const grant = grantOf('eve', 'consumer', 'shop/');
  await switchAccessOn(member, [grant]);
  const dataDir = useFolder();
  const access = new AccessControl(member);
  const proofs = new TokenProofs(member, access, { dataDir, acceptsPeople: true, log: () => undefined });
  const demand = { verb: 'reveal', namespace: 'default', name: 'hr/prod', reach: 'one' } as const;
  const partsOf = ({ refusal }: Refused): string => Object.keys(refusingHistory(refusal, member.identity)).join();
  const named = async (): Promise<unknown[]> => {
    await access.refresh('strong');
    return [
      await access.require({ principal: 'eve', groups: [] }, () => [demand]).catch(partsOf),
      await proofs.prove('of.an.issuer', '127.0.0.1').catch(partsOf),
    ];
  };
  try {
    expect(await named()).toEqual(['cluster_id,epoch', 'cluster_id,epoch']);
    await changeAccess(member, [{ kind: 'revoke', grant }]);
    expect(await named()).toEqual(['cluster_id', 'cluster_id,epoch']);
    await changeAccess(member, [
      { kind: 'set-issuer', issuer: { name: 'idp', settings: '{}' } },
      { kind: 'delete-issuer', name: 'idp' },
    ]);
    expect(await named()).toEqual(['cluster_id', 'cluster_id']);
  } finally {
    await proofs.close();
    access.close();
  }
});
