import type { Manager } from '@env-cli/mirroring';

/** Tags, labels and annotations that tools add to their objects, by the start of their names in lower case. */
const toolsByTag: Readonly<Record<string, string>> = {
  'aws:cloudformation:': 'CloudFormation',
  'aws:servicecatalog:': 'AWS Service Catalog',
  'elasticbeanstalk:': 'Elastic Beanstalk',
  'services.k8s.aws/': 'AWS Controllers for Kubernetes',
  'crossplane-': 'Crossplane',
  'pulumi:': 'Pulumi',
  'hashicorp:vault': 'Vault',
  'goog-terraform-provisioned': 'Terraform',
  'goog-pulumi-provisioned': 'Pulumi',
  'managed-by-cnrm': 'Config Connector',
  'firebase-managed': 'Firebase',
  'meta.helm.sh/': 'Helm',
  'argocd.argoproj.io/': 'Argo CD',
  'kustomize.toolkit.fluxcd.io/': 'Flux',
};

/** A tag such as `ManagedBy` often names a team. It counts only with one of these tools. */
const toolName =
  /\b(?:terraform|terragrunt|opentofu|pulumi|cloudformation|cdk|bicep|ansible|crossplane|helm|kustomize|argo-?cd|flux|external-secrets|doppler|infisical|vault)\b/i;

/** The tool that defines an object, according to its tags, labels or annotations. Undefined if they name none. */
export function managerOfTags(tags: Readonly<Record<string, string | null | undefined>> | null | undefined): Manager | undefined {
  for (const [key, value] of Object.entries(tags ?? {})) {
    const name = toolOf(key.toLowerCase(), value ?? '');
    if (name !== undefined) return { name, writesValue: false };
  }
  return undefined;
}

function toolOf(key: string, value: string): string | undefined {
  if (/(?:managed|provisioned)[-_ ]?by$/.test(key)) return toolName.exec(value)?.[0];
  if (key === 'terraform' && value.toLowerCase() === 'true') return 'Terraform';
  return Object.entries(toolsByTag).find(([start]) => key.startsWith(start))?.[1];
}
