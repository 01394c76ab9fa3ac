/** Limits of links and policies. They are part of feature level 4, because all members must resolve in the same way. */
export const linkLimits = {
  parentsMax: 8,
  /** Environments that the resolution of one dependent reads. */
  sourcesMax: 32,
  linkGrantsMax: 64,
  grantedVariablesMax: 256,
  /** Templates within templates. */
  templateLevelsMax: 8,
  /** References of one variable, on all levels. */
  templatePartsMax: 64,
  /** References of all variables of an environment. A read decrypts each one. */
  environmentPartsMax: 8_192,
  /** A key of the index contains two names. */
  linkedNameBytesMax: 256,
  /** Dependents that one command resolves. */
  dependentsMax: 100,
  policiesMax: 1_000,
  /** From feature level 5 on, the last policies are kept for authors who have fewer than `policiesOfAuthorMax`. */
  reservedPolicies: 200,
  policiesOfAuthorMax: 20,
  policyBytesMax: 64 * 1024,
  /** All policies of a placement. A copy takes them in one command. */
  placedPolicyBytesMax: 512 * 1024,
  schemaRulesMax: 1_024,
  partialScopesMax: 64,
  allowedValuesMax: 256,
  /** More than the rows of one command allow. */
  valueChecksMax: 16_384,
} as const;
