import { expect, test } from '@jest/globals';

import type { IssuerSettings } from './issuer.ts';
import { effectiveSubjects, issuerPresets } from './issuer-presets.ts';
import { subjectOf } from './subject.ts';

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
  [{}, false],
])('members add the rule for events to an issuer with %j: %s', (settings, isAdded) => {
  const issuer = { url: 'https://git.example.com', subjects: ['{sub}'], requiredClaims: [], ...settings };
  expect(effectiveSubjects(issuer)).toHaveLength(issuer.subjects.length * (isAdded ? 2 : 1));
});

test('an issuer for people and jobs at GitLab separates the jobs for forks, and keeps the principals of people', () => {
  const issuer = {
    url: gitlab.url,
    subjects: ['{project_id}/{ref_type}/{ref}', '{sub}'],
    requiredClaims: [],
    clientId: 'people',
  };
  const job = { project_id: '20', ref_type: 'branch', ref: 'main', pipeline_source: 'merge_request_event' };
  expect(subjectOf(job, effectiveSubjects(issuer))).toBe('merge_request_event/20/branch/main');
  expect(subjectOf({ sub: '7' }, effectiveSubjects(issuer))).toBe('7');
});
