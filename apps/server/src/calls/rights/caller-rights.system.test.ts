import { type AccessMode, AccessRules, type Grant } from '@env-cli/access';
import { unauthenticatedPrincipal } from '@env-cli/environments';
import { expect, test } from '@jest/globals';

import { CallerRights } from './caller-rights.ts';
import { forOne } from './demand.ts';
import { noMirrors } from './mirror-selections.ts';

const viewer: Grant = {
  subject: 'alice',
  role: 'viewer',
  namespace: 'default',
  names: 'shop/',
  untilMs: 0,
  targets: [],
  givenBy: 'root',
  reason: '',
  givenAtMs: 1,
  version: 1,
};

const modes: readonly AccessMode[] = ['off', 'dry-run', 'on'];
const principals = ['alice', 'bob', 'service:default/shop/app', unauthenticatedPrincipal];

test.each(modes)(
  'mode %s: the quick check of one right succeeds exactly if the complete check refuses and records nothing',
  (mode) => {
    for (const principal of principals) {
      for (const verb of ['read', 'reveal'] as const) {
        for (const name of ['shop/prod', 'shop', 'other']) {
          let recorded = 0;
          const rights = new CallerRights(
            new AccessRules(1, mode, [viewer]),
            noMirrors,
            { principal, groups: [] },
            () => recorded++,
          );
          let isAccepted = true;
          try {
            rights.require(() => [forOne(verb, 'default', name)]);
          } catch {
            isAccepted = false;
          }
          expect([principal, verb, name, rights.isGranted(verb, { namespace: 'default', name })]).toEqual([
            principal,
            verb,
            name,
            isAccepted && recorded === 0,
          ]);
        }
      }
    }
  },
);
