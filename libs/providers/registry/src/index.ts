export { type CostLine, costOf, measuredMsMin, type MirrorCost, type PriceList, priceList } from './costs/cost.ts';
export {
  type EnvironmentSize,
  jsonBytesMax,
  largeObjectsOf,
  type PricedTarget,
  pricedTargetOf,
  type StoreUsage,
} from './costs/usage.ts';
export { keyServiceProblem, openKeyService } from './key-services.ts';
export { optionsTables, providersIn, withOptionsTables } from './options-table.ts';
export { mirrorProviders, type MirrorProviders } from './providers.ts';
export { type ProviderSettings, type RequestedTarget, TargetAdapters } from './target-adapters.ts';
export { unencryptedServers } from '@env-cli/provider-hashicorp';
