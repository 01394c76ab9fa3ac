export { createAuthority, renewAuthority } from './authority.ts';
export { type Holder, hostsOf, issue, jurisdictionsOf, needsRenewal, usualFormOf } from './certificate.ts';
export type { Credential } from './x509.ts';
