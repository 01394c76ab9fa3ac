export { isUnverified } from './claims.ts';
export { FailureLimit, failuresPerSecondMax } from './failure-limit.ts';
export { groupsProblem } from './groups.ts';
export {
  audiencesOf,
  type IssuerSettings,
  namingRulesOf,
  type RequiredClaim,
  type SigningAlgorithm,
  signingAlgorithms,
} from './issuer.ts';
export { entraHosts, issuerAdvice } from './issuer-advice.ts';
export { type IssuerPreset, type IssuerPresetName, issuerPresets } from './issuer-presets.ts';
export { issuerProblem } from './issuer-rules.ts';
export {
  createServiceToken,
  deriveServiceToken,
  isSecretOf,
  isServiceToken,
  parseServiceToken,
  secretHashOf,
  type ServiceToken,
} from './service-token.ts';
export { type SpiffeId, spiffeIdIn } from './spiffe-id.ts';
export { type TokenIdentity, type TokenVerdict } from './token-verdict.ts';
export { claimsOf, TokenVerifier } from './token-verifier.ts';
