export type { DockerProviderSettings } from './adapter.ts';
export { dockerSwarm } from './providers.ts';
