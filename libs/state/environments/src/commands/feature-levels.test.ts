import { describe, expect, test } from '@jest/globals';
import type { AccessEdit } from '@env-cli/access';
import { readLevelHold, type Revision } from '@env-cli/keyspace';
import type { MirrorDefinition } from '@env-cli/mirroring';

import { bodyKinds } from './body-codec.ts';
import { decodeCommand, encodeCommand } from './command-codec.ts';
import type { CommandBody } from './command.ts';
import { commandLevel, featureLevelMax } from './feature-levels.ts';
import { positionOf } from '../reads/state-position.ts';
import type { VariableInput } from './operation.ts';
import { commandOf, input, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

/** The kinds of the build of commit fff30fe, except `write`, whose level depends on its content. */
const kindsOfLevel1 = bodyKinds.indexOf('pause-mirror');
const hold: CommandBody = { kind: 'hold-level', held: true };

/** A mirror to files. Its format determines the level. */
function files(format: string): MirrorDefinition {
  return { options: [{ key: 'format', value: format }] } as unknown as MirrorDefinition;
}

const levelOf = (edit: AccessEdit): number => commandLevel({ kind: 'change-access', version: null, edits: [edit] });
const issuer = (settings: object): AccessEdit => ({
  kind: 'set-issuer',
  issuer: { name: 'corp', settings: JSON.stringify(settings) },
});

describe('the feature level of a command', () => {
  test('commands of the first published build have feature level 1, and later ones a higher level', () => {
    const levels = bodyKinds
      .filter((kind) => kind !== 'write')
      .map((kind) =>
        commandLevel({
          kind,
          definition: { options: [] },
          edits: [],
          changes: [],
          policies: [],
          put: [],
          write: { conditions: [], operations: [] },
          event: { kind: '' },
          change: { kind: '' },
        } as unknown as CommandBody),
      );
    expect(levels.slice(0, kindsOfLevel1)).toEqual(Array.from({ length: kindsOfLevel1 }, () => 1));
    for (const level of levels.slice(kindsOfLevel1)) expect(level).toBeGreaterThan(1);
    expect([Math.max(...levels), featureLevelMax]).toEqual([5, 9]);
  });

  test.each<[string, Partial<VariableInput>]>([
    ['a guess', { guess: 'proposed' }],
    [
      'a removed mark with an encrypted value',
      { secret: false, facts: { types: 0, unchangedSince: 1 as Revision, isKept: true } },
    ],
  ])('%s needs feature level 9, also with options and in a request', (_what, parts) => {
    const write = writeOf([setOf('a', input('A', 'x', { hash: new Uint8Array(16), ...parts }))]);
    const withOptions = { ...write, options: { isAtomic: true, freezes: false, checks: [] } };
    const request = { kind: 'submit-request', write } as CommandBody;
    expect([write, withOptions, request].map(commandLevel)).toEqual([9, 9, 9]);
  });

  test('the binding of a mirror needs feature level 9', () => {
    expect(
      commandLevel({ kind: 'change-custody', mirror: 'm', change: { kind: 'bind', environment: 'a', isChosen: true } }),
    ).toBe(9);
  });

  test('a mirror that writes env files needs feature level 3', () => {
    expect(commandLevel({ kind: 'create-mirror', definition: files('dotenv') })).toBe(1);
    expect(commandLevel({ kind: 'create-mirror', definition: files('env-file') })).toBe(3);
    expect(commandLevel({ kind: 'update-mirror', definition: files('env-file') })).toBe(3);
  });

  test.each([
    ['location', 'europe-west1', 1],
    ['location', 'eu', 4],
    ['replica_locations', 'europe-west1', 4],
    ['tags', 'team=shop', 7],
  ])('a mirror to Secret Manager with the %s %s needs feature level %i', (key, value, level) => {
    const definition = { provider: 'gcp-secret-manager', options: [{ key, value }] } as unknown as MirrorDefinition;
    expect(commandLevel({ kind: 'create-mirror', definition })).toBe(level);
  });

  test.each(['copies', 'follow-home'])('a mirror with the region policy %s needs feature level 4', (regions) => {
    const definition = { provider: 'file', options: [], regions } as unknown as MirrorDefinition;
    expect(commandLevel({ kind: 'update-mirror', definition })).toBe(4);
  });

  test('an adoption, a release, and options that 0.5.0 cannot read need feature level 6', () => {
    const definitions = [
      { options: [], adoption: { managed: true } },
      { options: [{ key: 'validity_ms', value: '86400000' }] },
      { options: [{ key: 'name_template', value: '{variable:colon}' }] },
    ] as unknown as MirrorDefinition[];
    expect(definitions.map((definition) => commandLevel({ kind: 'create-mirror', definition }))).toEqual([6, 6, 6]);
    expect(commandLevel({ kind: 'delete-mirror', mirror: 'm', abandon: false, release: true })).toBe(6);
  });

  test('the role developer and the client secret of an issuer need feature level 4', () => {
    const grant = { subject: 'bob', namespace: 'default', names: '', untilMs: 0, targets: [] };
    expect(levelOf({ kind: 'give', grant: { ...grant, role: 'editor' } })).toBe(3);
    expect(levelOf({ kind: 'give', grant: { ...grant, role: 'developer' } })).toBe(4);
    expect(levelOf({ kind: 'revoke', grant: { ...grant, role: 'developer' } })).toBe(4);
    expect(levelOf(issuer({ clientId: '"publicClientSecret":' }))).toBe(3);
    expect(levelOf(issuer({ publicClientSecret: 'x' }))).toBe(4);
  });

  test('a cluster below feature level 3 neither raises nor clears an alarm that it does not know', () => {
    for (const alarm of ['emergency-access', 'audit-deleted-early'] as const) {
      expect(commandLevel({ kind: 'raise-alarm', alarm, member: 1, index: 1 })).toBe(3);
      expect(commandLevel({ kind: 'clear-alarm', alarm, member: 1 })).toBe(3);
    }
    expect(commandLevel({ kind: 'clear-alarm', alarm: 'space-low', member: 0 })).toBe(1);
  });

  test('the feature level precedes the body, so that an older member stops before it reads an unknown body', () => {
    const bytes = encodeCommand(commandOf(hold, { level: featureLevelMax + 1 }));
    expect(() => decodeCommand(bytes)).toThrow(expect.objectContaining({ name: 'UnsupportedVersion', what: 'level' }));
  });

  test('a command below the feature level that it needs is invalid', () => {
    const bytes = encodeCommand(commandOf(hold, { level: 1 }));
    expect(() => decodeCommand(bytes)).toThrow('a command at a lower feature level than it needs');
  });
});

describe('the feature level of a cluster', () => {
  test('a cluster refuses commands above its feature level until an entry raises the level', () => {
    const member = TestMember.bootstrapped();
    expect(member.apply(hold)).toEqual({ kind: 'refused', refusal: { code: 'level-too-low', needed: 2, level: 1 } });
    expect(member.apply({ kind: 'raise-level', featureLevel: 2 }).kind).toBe('applied');
    expect(positionOf(member.tables).featureLevel).toBe(2);
    expect(member.apply(hold).kind).toBe('applied');
  });

  test('the feature level of a cluster never decreases', () => {
    const member = TestMember.bootstrapped();
    member.apply({ kind: 'raise-level', featureLevel: 2 });
    expect(member.apply({ kind: 'raise-level', featureLevel: 1 }).kind).toBe('unchanged');
    expect(positionOf(member.tables).featureLevel).toBe(2);
  });

  test('a cluster stores whether its feature level is held', () => {
    const member = TestMember.bootstrapped();
    member.apply({ kind: 'raise-level', featureLevel: 2 });
    expect(readLevelHold(member.tables)).toBe(false);
    member.apply(hold);
    expect(readLevelHold(member.tables)).toBe(true);
    expect(member.apply(hold).kind).toBe('unchanged');
    expect(member.apply({ kind: 'hold-level', held: false }).kind).toBe('applied');
    expect(readLevelHold(member.tables)).toBe(false);
  });
});
