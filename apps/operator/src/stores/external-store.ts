import { connect, EnvCliError, type TlsOptions } from '@env-cli/client';
import { stalled } from '@env-cli/operating';

import type { Kube } from '../kube/kube.ts';
import { Blocked } from './blocked.ts';
import { ClusterRecord } from './cluster-record.ts';
import { partName } from './names.ts';
import type { Report } from './status.ts';
import { operatorTls, type Store } from './store-access.ts';

/** The status must name a cluster that hangs. Without this limit, the SDK would wait a minute for it. */
const connectTimeoutMs = 5_000;

/** Records the id of a cluster that runs elsewhere, and reports whether this cluster responds. Changes nothing in it. */
export async function reconcileExternal(kube: Kube, store: Store): Promise<Report> {
  const { endpoint, tlsSecretName } = store.spec.external!;
  const tls = await operatorTls(kube, store);
  if (tls === null)
    throw new Blocked('CertificateMissing', `Create the Secret ${tlsSecretName} with ca.crt, tls.crt and tls.key.`);
  const record = await ClusterRecord.read(kube, store);
  const found = await clusterIdAt(endpoint, tls).catch((error: unknown) => {
    throw error instanceof EnvCliError ? new Blocked('ClusterUnreached', error.message) : error;
  });
  if (record.get('clusterId') === '') await record.write({ clusterId: found });
  const clusterId = record.get('clusterId');
  if (found === clusterId)
    return {
      decision: { state: 'ready', reason: 'Running', message: 'The cluster responds.', step: null },
      fields: { clusterId },
    };
  const next = `Correct the endpoint, or delete the ConfigMap ${partName(store.metadata, 'cluster').name} to accept it.`;
  return {
    decision: stalled('ClusterChanged', `${endpoint} is cluster ${found} and not ${clusterId}. ${next}`),
    fields: { clusterId },
  };
}

async function clusterIdAt(endpoint: string, tls: TlsOptions): Promise<string> {
  const client = await connect(endpoint, { tls, followLeader: false, connectTimeoutMs });
  try {
    return (await client.cluster.status()).clusterId;
  } finally {
    await client.close();
  }
}
