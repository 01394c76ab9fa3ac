import type { MirrorDefinition } from '@env-cli/mirroring';
import { fileDefinition } from '@env-cli/provider-file';
import { VariableChoice } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { Refused } from '../../../calls/errors/refusal.ts';
import { variableChoiceOf } from './variable-choice.ts';

const target = fileDefinition('/srv/env', 'json');
const following: MirrorDefinition = {
  name: 'm',
  prefix: 'shop/',
  labels: [],
  ...target,
  onLeave: 'delete',
  onDrift: 'overwrite',
  deleteShareMaxPercent: 50,
  paused: false,
  regions: 'follow-home',
};
const plain: MirrorDefinition = { ...following, variables: 'plain' };

test('a mirror that follows the home keeps the choice plain, and cannot change to or from it', () => {
  expect(variableChoiceOf(VariableChoice.UNSPECIFIED, target, plain)).toEqual({ variables: 'plain' });
  expect(variableChoiceOf(VariableChoice.SECRET, target, following)).toEqual({ variables: 'secret' });
  expect(() => variableChoiceOf(VariableChoice.PLAIN, target, following)).toThrow(Refused);
  expect(() => variableChoiceOf(VariableChoice.ALL, target, plain)).toThrow(Refused);
});

test('a mirror to Docker Swarm, and an unknown choice, are refused', () => {
  expect(() => variableChoiceOf(VariableChoice.SECRET, { ...target, provider: 'docker-swarm' }, null)).toThrow(Refused);
  expect(() => variableChoiceOf(9 as VariableChoice, target, null)).toThrow(Refused);
});
