import type { IContainer } from 'kubernetes-models/v1';

import type { Objects } from '../objects.ts';
import { fieldOf, type Pod } from './pod.ts';

export interface Source {
  readonly kind: 'Secret' | 'ConfigMap';
  readonly name?: string | undefined;
  readonly optional?: boolean;
}

/** The data of a Secret or ConfigMap. Rejects if the object or one of `keys` is missing, unless the source is optional. */
export async function dataOf(
  objects: Objects,
  pod: Pod,
  { kind, name, optional = false }: Source,
  keys: readonly string[] = [],
): Promise<Map<string, Buffer>> {
  const found = await objects.get<{ data?: Record<string, string> }>(kind, `${pod.metadata.namespace}/${name}`);
  if (found === null && !optional) throw new Error(`${kind} "${name}" not found`);
  const missing = keys.find((key) => found?.data?.[key] === undefined);
  if (missing !== undefined && !optional) throw new Error(`${kind} "${name}" has no key ${missing}`);
  return new Map(
    Object.entries(found?.data ?? {}).map(([key, value]) => [key, Buffer.from(value, kind === 'Secret' ? 'base64' : 'utf8')]),
  );
}

/** The variables of `envFrom` and `env`. */
export async function variablesOf(objects: Objects, pod: Pod, container: IContainer): Promise<Record<string, string>> {
  const variables: Record<string, string> = {};
  for (const { prefix = '', secretRef, configMapRef } of container.envFrom ?? []) {
    const data = await dataOf(objects, pod, { kind: secretRef ? 'Secret' : 'ConfigMap', ...(secretRef ?? configMapRef) });
    for (const [name, value] of data) variables[prefix + name] = value.toString();
  }
  for (const { name, value = '', valueFrom } of container.env ?? []) {
    const reference = valueFrom?.secretKeyRef ?? valueFrom?.configMapKeyRef;
    if (valueFrom === undefined) variables[name] = expanded(value, variables);
    else if (valueFrom.fieldRef) variables[name] = fieldOf(pod, valueFrom.fieldRef.fieldPath);
    else if (reference) {
      const data = await dataOf(objects, pod, { kind: valueFrom.secretKeyRef ? 'Secret' : 'ConfigMap', ...reference }, [
        reference.key,
      ]);
      if (data.has(reference.key)) variables[name] = String(data.get(reference.key));
    } else throw new Error(`the test kubelet does not support the source of the variable ${name}`);
  }
  return variables;
}

/** Replaces `$(NAME)` and `$$`, as Kubernetes does in commands and variables. */
export function expanded(text: string, variables: Readonly<Record<string, string>>): string {
  return text.replaceAll(/\$\$|\$\(([^)]*)\)/g, (all, name?: string) => (name === undefined ? '$' : (variables[name] ?? all)));
}
