import { expect, test } from '@jest/globals';

import { defaultSpecOf } from './default-store.ts';

const specOf = (name: string, spec: object): unknown =>
  defaultSpecOf({ name: 'values', data: { name, 'store.json': JSON.stringify(spec) } }, 'main');

test('values for a Store with another name do not change the default Store', () => {
  expect([specOf('main', { members: 1 }), specOf('next', { members: 1 })]).toEqual([{ members: 1 }, null]);
});

test('the values set the number of readers only without autoscaling', () => {
  const [readers, autoscaling] = [{ replicas: 2 }, { enabled: true }];
  expect([specOf('main', { readers }), specOf('main', { readers, autoscaling })]).toEqual([{ readers }, { autoscaling }]);
});
