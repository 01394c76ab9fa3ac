import type { Manager } from '@env-cli/mirroring';
import { managerOfTags } from '@env-cli/provider-common';

import { managedByLabel, type StoredObject } from './stamped-object.ts';

/** Controllers that write values, by a type, label or annotation of their objects. They need not set an owner reference. */
const controllers = new Map([
  ['kubernetes.io/service-account-token', 'Kubernetes'],
  ['bootstrap.kubernetes.io/token', 'Kubernetes'],
  ['helm.sh/release.v1', 'Helm'],
  ['cert-manager.io/certificate-name', 'cert-manager'],
  ['reconcile.external-secrets.io/data-hash', 'External Secrets Operator'],
]);

/** Kubernetes keeps this ConfigMap in every namespace. */
const rootCertificate = 'kube-root-ca.crt';

/** The other system that manages an object; undefined if there is none. */
export function managerOf({ metadata, type = '' }: StoredObject): Manager | undefined {
  const { name, labels = {}, annotations = {}, ownerReferences = [] } = metadata;
  const marks = [type, ...Object.keys(labels), ...Object.keys(annotations)];
  const controller = name === rootCertificate ? 'Kubernetes' : marks.flatMap((mark) => controllers.get(mark) ?? [])[0];
  if (controller !== undefined) return { name: controller, writesValue: true };
  const owner = ownerReferences.find((each) => each.controller === true) ?? ownerReferences[0];
  if (owner !== undefined) return { name: `the ${owner.kind} ${owner.name}`, writesValue: owner.controller === true };
  const tool = labels[managedByLabel];
  return tool && tool !== 'env-cli' ? { name: tool, writesValue: false } : managerOfTags({ ...labels, ...annotations });
}
