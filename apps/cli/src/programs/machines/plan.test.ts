import { expect, test } from '@jest/globals';

import { parseConfiguration } from '../../cluster-folder/member-configuration.ts';
import { type Comparison, type MachineState, planLines, planMembers, type PlanRules } from './plan.ts';
import type { WantedState } from './wanted-state.ts';

const toml = '[server]\ncluster_id = "c1"\nmember_id = 1\ndata_dir = "/data"\nlisten = "one:7371"\n';
const hashes = { 'member.toml': 'a', 'member.pem': 'b' };
const other = { ...hashes, 'member.toml': 'other' };
const program = { version: '0.5.0', nodeVersions: { x64: '24.10.0', arm64: '24.9.0' }, hashes: { 'main.js': 'c' }, files: {} };
const empty = { configuration: null, hashes: {}, package: null, hasData: false, isRunning: false };
const rules: PlanRules = { folderPath: 'prod', history: ['sent'], newMembers: [], overwrites: false, isUpgrade: false };

function compared(wanted: Partial<WantedState>, found: Partial<MachineState>): Comparison {
  const member = { id: 1, name: 'member-1', host: 'one' };
  const both = { hashes, package: program, hasPermit: false };
  const record = { hashes, digest: 'sent' };
  const running = { certificate: '', authorities: '', changedSinceStart: [], nextPackage: null, hasData: true, isRunning: true };
  return {
    wanted: { ...both, member, configuration: parseConfiguration(toml, ''), files: {}, digest: 'wanted', ...wanted },
    found: { ...both, ...running, isEnabled: true, nextConfiguration: null, configuration: toml, record, ...found },
  };
}

test.each<[string, Comparison, object]>([
  ['keeps an equal machine', compared({}, {}), { action: 'none' }],
  ['ignores an unknown file', compared({}, { hashes: { ...hashes, x: 'x' }, changedSinceStart: ['x'] }), { action: 'none' }],
  ['sends an edit', compared({ hashes: other }, {}), { action: 'restart', sent: ['member.toml'], kept: [] }],
  ['sends a deleted file again', compared({}, { hashes: { 'member.toml': 'a' } }), { sent: ['member.pem'] }],
  ['removes a file that it has sent', compared({ hashes: { 'member.toml': 'a' } }, {}), { removed: ['member.pem'] }],
  ['accepts an edit that was copied into the folder', compared({ hashes: other }, { hashes: other }), { action: 'none' }],
  ['restarts a process that is older than its files', compared({}, { changedSinceStart: ['member.pem'] }), { action: 'restart' }],
  ['starts a stopped member', compared({}, { isRunning: false }), { action: 'start' }],
  ['installs with a permit in the folder', compared({ hasPermit: true }, empty), { action: 'install' }],
  ['installs with a permit on the machine', compared({}, { ...empty, hasPermit: true }), { action: 'install' }],
])('the plan %s', (_rule, comparison, expected) => {
  expect(planMembers([comparison], rules)).toMatchObject([expected]);
});

test.each([
  ['an edit on the machine', compared({}, { hashes: other }), /was edited on one.*copy the file.*--overwrite/],
  ['a damaged configuration', compared({}, { hashes: other, configuration: '[' }), /was edited/],
  ['a file of unknown origin', compared({ hashes: other }, { record: { hashes: {}, digest: null } }), /was edited/],
  ['the work of another copy of the folder', compared({ hashes: other }, { record: { hashes, digest: 'x' } }), /outdated/],
])('only --overwrite replaces %s, and keeps a copy', (_what, comparison, reason) => {
  expect(() => planMembers([comparison], rules)).toThrow(reason);
  expect(planMembers([comparison], { ...rules, overwrites: true })).toMatchObject([{ kept: ['member.toml'] }]);
});

test.each([
  ['another cluster', compared({}, { configuration: toml.replace('c1', 'c2') }), 'another member or cluster'],
  ['another member', compared({}, { configuration: toml.replace('= 1', '= 2') }), 'another member or cluster'],
  ['another data directory', compared({}, { configuration: toml.replace('/data', '/old') }), 'server.data_dir'],
  ['another version', compared({}, { package: { ...program, version: '0.6.0' } }), 'cluster upgrade prod'],
  ['a member without data', compared({}, { hasData: false, isRunning: false }), 'cluster replace prod 1 one'],
  ['a second bootstrap', compared({ hasPermit: true }, empty), 'cluster replace prod 1 one'],
])('even --overwrite refuses %s', (_what, comparison, reason) => {
  expect(() => planMembers([compared({}, {}), comparison], { ...rules, overwrites: true })).toThrow(reason);
});

test('the plan and the error about a configuration show no value', () => {
  const configuration = parseConfiguration(`${toml}token = "planted"`, '');
  const members = planMembers([compared({ configuration, hashes: other }, {})], rules);
  expect(planLines({ members, omitted: [] })).toEqual([
    'member 1 on one: restart',
    '  send: member.toml',
    '  options: server.token',
  ]);
  expect(() => parseConfiguration(`${toml}token = planted`, 'file')).toThrow(/^file, line 6(?!.*planted)/s);
});

test.each([
  [{ nodeVersions: { x64: '24.9.0' } }, ['  package: another build of 0.5.0', '  Node.js: 24.9.0 -> 24.10.0']],
  [
    { version: '0.4.0', nodeVersions: { arm64: '24.10.0' } },
    ['  package: 0.4.0 -> 0.5.0', '  Node.js: 24.10.0 -> 24.9.0 (older, so it can lack security fixes)'],
  ],
  [{ version: '0.4.0', nodeVersions: {} }, ['  package: 0.4.0 -> 0.5.0']],
  [{ nodeVersions: { arm64: '24.9.0' } }, []],
])('the plan of an upgrade compares the Node.js for the architecture of a machine that has %j', (installed, lines) => {
  const members = planMembers([compared({}, { package: { ...program, ...installed } })], { ...rules, isUpgrade: true });
  expect(planLines({ members, omitted: [] }).slice(1)).toEqual(lines);
});
