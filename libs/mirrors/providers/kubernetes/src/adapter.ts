import { InvalidTarget, optionOf, type ProviderAdapter } from '@env-cli/provider-common';

import { clusterAccessOf, openKubernetesTarget } from './kubernetes-provider.ts';
import { kubernetesDefinition } from './kubernetes-target.ts';
import type { MemberEnvironment } from './member-environment.ts';
import { inCluster } from './target-options.ts';

/** The part of a member's configuration that mirrors to Kubernetes use. */
export interface KubernetesProviderSettings {
  readonly kubernetes: {
    readonly env: MemberEnvironment;
  };
}

export const kubernetesAdapter: ProviderAdapter<KubernetesProviderSettings> = {
  definitionOf({ values }, { kubernetes: { env } }) {
    const isPod = (env['KUBERNETES_SERVICE_HOST'] ?? '') !== '';
    if (values['context'] === '' && !isPod) {
      throw new InvalidTarget(
        'context',
        'is missing: this member does not run in Kubernetes, so name a context of its kubeconfig file',
      );
    }
    if (values['namespace'] === '') throw new InvalidTarget('kubernetes_namespace', 'is missing');
    return kubernetesDefinition({ ...values, context: values['context'] || inCluster });
  },
  /** Every member needs the context, because any of them can become the leader. */
  async check(definition, { kubernetes: { env } }) {
    await clusterAccessOf(optionOf(definition)('context'), env);
  },
  open: (definition, context, { kubernetes: { env } }) => openKubernetesTarget(definition, context, env),
};
