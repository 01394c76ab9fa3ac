import type { Environment } from '@env-cli/client';

import { expiryLabel } from '../../formats/expiry-label.ts';
import { setLabel } from './manifest.ts';

/** The start of the labels by which the operator marks the environments that its objects declare. */
const operatorPrefix = 'kubernetes/';

export function isDeclaredByOperator({ labels }: Environment): boolean {
  return labels[`${operatorPrefix}object`] !== undefined;
}

/** The labels of a copy. The target keeps its own owner and its own expiry, because those of the source would delete it. */
export function copiedLabels(source: Environment, target: Environment | null): Environment['labels'] {
  return Object.fromEntries([
    ...Object.entries(source.labels).filter(([key]) => !controlsDeletion(source, key)),
    ...(target === null ? [] : Object.entries(target.labels).filter(([key]) => controlsDeletion(target, key))),
  ]);
}

function controlsDeletion(environment: Environment, key: string): boolean {
  return key === setLabel || key === expiryLabel || (key.startsWith(operatorPrefix) && isDeclaredByOperator(environment));
}
