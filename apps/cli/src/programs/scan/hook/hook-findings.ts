import type { Io } from '../../../output/io.ts';
import { summarizeNames } from '../../../output/name-list.ts';
import type { Coverage } from '../coverage.ts';
import type { FoundPlace, Scanner } from '../scanner.ts';
import { optionalGitOutput } from '../sources/git.ts';
import { wantsWholeIndex } from '../sources/staged.ts';

/** While this variable is set, a hook searches only a made-up key, in a file with the name that the variable has. */
export const proofVariable = 'ENV_CLI_HOOK_PROOF';

export function searchProof(scanner: Scanner, name: string): void {
  scanner.begin({ source: 'file', path: Buffer.from(name) });
  scanner.write(Buffer.from(`sk_live_${'Ab12'.repeat(6)}`));
}

/** The one line that says what a hook cannot cover. */
export function describeHookLimits({ withheld }: Coverage): string {
  const named = withheld.length === 0 ? '' : `${summarizeNames(withheld.toSorted())}, nor those of `;
  return `with your rights, the hook does not know the secrets of ${named}environments that you cannot list. Scan for them in CI: see docs/security/scan.md.`;
}

/** Leaves out what the last commit has in the same file. Otherwise an old key for tests would stop each change of its file. */
export async function newCredentials(env: Io['env'], { credentials }: Scanner): Promise<FoundPlace[]> {
  const places: FoundPlace[] = [];
  let committed: { readonly path: string | null; readonly text: string | null } = { path: null, text: null };
  for (const { place, text } of credentials) {
    const { path } = place;
    if (path !== committed.path && !wantsWholeIndex(env))
      committed = { path, text: await optionalGitOutput(env, ['cat-file', 'blob', `HEAD:${path}`]) };
    if (committed.text?.includes(text) !== true) places.push(place);
  }
  // A line can have several.
  return [...new Map(places.map((place) => [JSON.stringify(place), place])).values()];
}
