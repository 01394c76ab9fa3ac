import { expect, test } from '@jest/globals';

import { notesAboutAccess } from './restored-access.ts';

test('the notes of a restore list a limited number of subjects and tokens, and people before services', () => {
  const names = Array.from({ length: 100 }, (_, at) => `s${at}`);
  const subjects = [...names.map((name) => `service:default/${name}`), 'zoe'];
  const grants = subjects.map((subject) => ({ subject, role: 'viewer', namespace: 'shop', environments: '' }));
  const tokens = names.map((name) => ({ id: name, namespace: 'default', service: name, createdBy: 'zoe' }));
  const lines = notesAboutAccess({ isEnforced: true, grants, tokens, blocked: [] }, null);
  expect([lines[2], lines[27], lines[53]]).toEqual([
    '  zoe: viewer in the namespace shop',
    '  and 76 more subjects',
    '  and more tokens',
  ]);
});

test('the notes of a restore say that access control is not on', () => {
  const lines = notesAboutAccess({ isEnforced: false, grants: [], tokens: [], blocked: [] }, null);
  expect(lines[1]).toContain("run 'env-cli access on'");
});

test('after the replacement of all rules, the notes of a restore name only what still returns', () => {
  expect(notesAboutAccess('replaced', 0).join('\n')).toMatch(/^(?!.*env-cli token).*env-cli redact/s);
});

test('no sentence interrupts the commands that repeat withdrawals', () => {
  const people = [{ name: 'zoe', credentials: [] }];
  const lines = notesAboutAccess({ isEnforced: true, grants: [], tokens: [], blocked: [], people }, null);
  const [first, last] = ['  env-cli token delete', '  env-cli redact'].map((start) =>
    lines.findIndex((line) => line.startsWith(start)),
  );
  expect(lines.slice(first, last).filter((line) => !line.startsWith('  env-cli '))).toEqual([]);
  expect(lines.join()).toContain('All open login links have ended.');
});
