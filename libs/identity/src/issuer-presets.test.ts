import { expect, test } from '@jest/globals';

import type { IssuerSettings } from './issuer.ts';
import { effectiveSubjects, issuerPresets } from './issuer-presets.ts';

const { github, gitlab } = issuerPresets;
const events = (...values: string[]) => ({ requiredClaims: [{ claim: 'event_name', values }] });

test.each<[Partial<IssuerSettings>, boolean]>([
  [github, false],
  [gitlab, false],
  [{ url: github.url }, true],
  [{ url: `${github.url}/acme` }, true],
  [{ subjects: ['{project_id}/{ref_type}/{ref}'] }, true],
  [{ url: github.url, ...events('push') }, false],
  [{ url: github.url, ...events('push', 'workflow_run') }, true],
  [{ url: github.url, subjects: ['{repository_id}/{event_name}'] }, false],
  [{ url: gitlab.url, clientId: 'people' }, false],
  [{}, false],
])('members add the rule for events to an issuer with %j: %s', (settings, isAdded) => {
  const issuer = { url: 'https://git.example.com', subjects: ['{sub}'], requiredClaims: [], clientId: '', ...settings };
  expect(effectiveSubjects(issuer)).toHaveLength(issuer.subjects.length * (isAdded ? 2 : 1));
});
