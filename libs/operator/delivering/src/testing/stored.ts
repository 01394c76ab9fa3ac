import { hashOf, type StoredEnvironment, type StoredVariable } from '../content.ts';

export function plain(name: string, value: string, modifyRevision = 5): StoredVariable {
  return { name, value, secret: false, valueHash: '', modifyRevision };
}

export function secret(name: string, value: string, modifyRevision = 5): StoredVariable {
  return { name, value, secret: true, valueHash: `hash of ${value}`, modifyRevision };
}

/** An environment that the object `shop/web` has created with `withdrawal: delete`. */
export function declaredEnvironment(changes: Partial<StoredEnvironment> = {}): StoredEnvironment {
  const labels = {
    'kubernetes/cluster': 'here',
    'kubernetes/namespace': 'shop',
    'kubernetes/object': 'web',
    'kubernetes/environment': hashOf(['shop/web']),
    'kubernetes/withdrawal': 'delete',
    'kubernetes/definition': 'crd',
    'kubernetes/version': '1',
    'kubernetes/created': '5',
    ...changes.labels,
  };
  const revisions = { createRevision: 5, modifyRevision: 5, version: 1 };
  return { name: 'shop/web', variables: [plain('A', '1')], description: '', ...revisions, ...changes, labels };
}

/** The same environment directly after its first write, which cannot record its own revision. */
export function createdEnvironment(changes: Partial<StoredEnvironment> = {}): StoredEnvironment {
  const environment = declaredEnvironment(changes);
  const { 'kubernetes/created': _unknown, ...labels } = environment.labels;
  return { ...environment, labels };
}
