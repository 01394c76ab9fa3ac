/**
 * The suites with the longest duration, the longest first. A new clone has no durations from earlier runs. If one of these suites
 * started last, the other worker would be idle meanwhile.
 */
export const longestSuites: readonly string[] = [
  'test/kubernetes/end-to-end.test.ts',
  'test/readme/package.test.ts',
  'test/console/console.test.ts',
  'test/compat/upgrade.test.ts',
  'test/terraform/opentofu.test.ts',
  'test/sdks/scenarios.test.ts',
  'test/regions/failures.test.ts',
  'test/faults/faults.test.ts',
  'apps/server/src/member/member.test.ts',
  'libs/providers/aws/src/conformance.test.ts',
  'test/secrets/disk.test.ts',
  'test/backup/restore.test.ts',
  'test/tls/tls.test.ts',
  'test/cluster/leader-loss.test.ts',
  'test/readme/transcript.test.ts',
  'libs/simulation/src/seeds.test.ts',
];

/**
 * Moves {@link longestSuites} to the start in their order, and keeps the order of the others. `pathOf` returns the path relative
 * to the repository.
 */
export function longestFirst<Suite>(suites: readonly Suite[], pathOf: (suite: Suite) => string): Suite[] {
  const placeOf = (suite: Suite): number => {
    const place = longestSuites.indexOf(pathOf(suite));
    return place < 0 ? longestSuites.length : place;
  };
  return suites.toSorted((a, b) => placeOf(a) - placeOf(b));
}
