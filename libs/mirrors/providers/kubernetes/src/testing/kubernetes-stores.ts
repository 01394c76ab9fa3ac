import { randomUUID } from 'node:crypto';

import type { PlainVariable } from '@env-cli/outbox';
import type { StoreUnderTest } from '@env-cli/provider-common/testing';
import { decodeUtf8 } from '@env-cli/support';

import { splitMarks } from '../../../../../../test/support/adoption-rules.ts';
import type { KubernetesServer } from '../../../../../../test/support/kubernetes-server.ts';
import { openKubernetesTarget } from '../kubernetes-provider.ts';
import { kubernetesDefinition, kubernetesTargetOf } from '../kubernetes-target.ts';
import { configMapCodec, secretCodec, type StoredObject } from '../stamped-object.ts';

/** A mirror to a namespace of its own. */
export interface KubernetesUnderTest extends StoreUnderTest {
  readonly namespace: string;
  /** The path of an object in the API. */
  pathOf(environment: string): string;
}

/** Creates a namespace and returns the target of a mirror to it. Another program changes objects as `kubectl edit` does. */
export async function kubernetesUnderTest(
  server: KubernetesServer,
  object: 'secret' | 'config-map',
  options: Readonly<Record<string, string>> = {},
): Promise<KubernetesUnderTest> {
  const namespace = `test-${randomUUID().slice(0, 8)}`;
  await server.call('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  const values = { context: 'tests', namespace, object, ...options };
  const definition = kubernetesDefinition(values);
  const { names } = kubernetesTargetOf(definition);
  const [resource, codec] = object === 'secret' ? (['secrets', secretCodec] as const) : (['configmaps', configMapCodec] as const);
  const folder = `/api/v1/namespaces/${namespace}/${resource}`;
  const pathOf = (environment: string) => `${folder}/${names.key(environment, '')}`;
  const env = { KUBECONFIG: server.kubeconfig('member') };
  const encoded = (variables: Readonly<Record<string, string>>) =>
    Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, codec.encode(value)]));
  return {
    definition,
    definitionWith: (others) => kubernetesDefinition({ ...values, ...others }),
    acceptsEmptyValues: true,
    foldingTemplate: '{environment}',
    writeCallsPerKey: 1,
    namespace,
    pathOf,
    open: (mirror, context) => {
      const provider = openKubernetesTarget(mirror, context, env);
      if (object === 'secret') return provider;
      // The variables of the suites are secrets, and a ConfigMap accepts none.
      const render = provider.render.bind(provider);
      return Object.assign(provider, {
        render: (environment: string, variables: readonly PlainVariable[]) =>
          render(
            environment,
            variables.map((variable) => ({ ...variable, secret: false })),
          ),
      });
    },
    contents: async (environments) => {
      const found: Record<string, Record<string, string>> = {};
      for (const environment of environments) {
        const data = Object.entries((await server.call<StoredObject>('GET', pathOf(environment)))?.data ?? {});
        if (data.length === 0) continue;
        found[environment] = Object.fromEntries(data.map(([name, value]) => [name, decodeUtf8(codec.decode(value))]));
      }
      return found;
    },
    changeExternally: async (environment, variables) => {
      const data = encoded(variables);
      const path = pathOf(environment);
      const body = { metadata: { name: names.key(environment, '') }, data };
      if ((await server.call('GET', path)) === null) await server.call('POST', folder, body);
      else await server.call('PATCH', `${path}?fieldManager=kubectl-edit`, body, 'application/merge-patch+json');
    },
    inUse: {
      seed: async (environment, variables) => {
        const metadata = { name: names.key(environment, ''), labels: { team: 'shop' }, annotations: { note: 'by hand' } };
        const more = object === 'secret' ? { type: 'example.com/settings' } : { binaryData: { logo: '/w==' } };
        await server.call('POST', folder, { metadata, data: encoded(variables), ...more });
      },
      inspect: async (environment) => {
        const { metadata, data, ...rest } = (await server.call<StoredObject>('GET', pathOf(environment)))!;
        const { foreign, hasStamp } = splitMarks({ ...metadata.labels, ...metadata.annotations });
        return { [metadata.name]: { properties: [metadata.uid, foreign, rest], hasStamp, content: data } };
      },
      manage: async (environment) => {
        const annotations = { 'reconcile.external-secrets.io/data-hash': '0123' };
        await server.call('PATCH', pathOf(environment), { metadata: { annotations } }, 'application/merge-patch+json');
        return { writesValue: true };
      },
      addOddObjects: async (environment) => {
        await server.call('POST', folder, {
          metadata: { name: `${environment}.previous` },
          data: { A: '/w==' },
          immutable: true,
        });
        await server.call('POST', folder, { metadata: { name: `${environment}-empty` } });
      },
    },
    close: async () => {
      await server.call('DELETE', `/api/v1/namespaces/${namespace}`);
    },
  };
}
