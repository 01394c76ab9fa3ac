export type { KubernetesProviderSettings } from './adapter.ts';
export { kubernetes } from './providers.ts';
