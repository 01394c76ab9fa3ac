import type { PackageFacts } from './wanted-state.ts';

export interface NodeChange {
  readonly from: string;
  readonly to: string;
  readonly isOlder: boolean;
}

/** Null if the machine keeps its Node.js, or if one of the versions is unknown. */
export function nodeChangeOf(installed: PackageFacts | null, wanted: PackageFacts): NodeChange | null {
  for (const [architecture, from] of Object.entries(installed?.nodeVersions ?? {})) {
    const to = wanted.nodeVersions[architecture] ?? from;
    if (to !== from) return { from, to, isOlder: to.localeCompare(from, 'en', { numeric: true }) < 0 };
  }
  return null;
}

/** Such as `0.6.0 with Node.js 24.1.0`, because two builds can have the same version. */
export function buildNameOf({ version, nodeVersions }: PackageFacts): string {
  const versions = [...new Set(Object.values(nodeVersions))];
  return versions.length === 0 ? version : `${version} with Node.js ${versions.join(' or ')}`;
}
