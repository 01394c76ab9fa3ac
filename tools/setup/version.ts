/** Copies `version` from package.json to the files that must name it. Code and tests read it instead. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';

interface Place {
  readonly files: string;
  /** The text before the version. It tells a copy from the version of another package, and from history such as "since 0.7.0". */
  readonly after: RegExp;
  /** Defaults to the version itself. */
  readonly value?: (version: string) => string;
}

/** The version to which the manual upgrades in its example. */
export const nextPatchOf = (version: string): string => version.replace(/\d+$/, (patch) => String(Number(patch) + 1));

const imageOrPackage = /env-cli[a-z/-]*[:/-]/;
const places: readonly Place[] = [
  { files: 'apps/{cli,server}/package.json', after: /^ {2}"version": "/ },
  { files: 'package-lock.json', after: /"name": "(?:env-cli|@env-cli\/\w+)",\s+"version": "/ },
  { files: 'sdk/python/pyproject.toml', after: /^version = "/ },
  { files: 'deploy/chart/Chart.yaml', after: /^(?:version|appVersion): / },
  { files: 'deploy/**/*.{yaml,hcl}', after: imageOrPackage },
  { files: '{README.md,docs/!(decisions)/*.md}', after: imageOrPackage },
  { files: 'docs/install/installation.md', after: /(?:member|term) \d+, version / },
  { files: 'docs/platforms/kubernetes.md', after: /image\.tag=/, value: nextPatchOf },
  { files: 'docs/guide/maintenance.md', after: /image\.tag=|another build of / },
  { files: 'docs/guide/upgrading.md', after: /each release directly to / },
  { files: 'CONTRIBUTING.md', after: /tag such as `v/ },
];

/** Returns the new text of each file that names another version than `version`, by its path with slashes. */
export function filesWithVersion(version: string): Map<string, string> {
  const changed = new Map<string, string>();
  for (const { files, after, value } of places) {
    // A fourth number makes it an IP address.
    const copy = new RegExp(String.raw`(?<=${after.source})\d+\.\d+\.\d+(?!\.?\d)`, 'gm');
    for (const path of globSync(files).map((found) => found.replaceAll('\\', '/'))) {
      const before = changed.get(path) ?? readFileSync(path, 'utf8');
      const text = before.replace(copy, value?.(version) ?? version);
      if (text !== before) changed.set(path, text);
    }
  }
  return changed;
}

if (import.meta.main) {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly version?: unknown };
  // Python spells a suffix such as -rc.1 differently, and the manual appends its own to the tag of an image.
  if (typeof version !== 'string' || !/^(?:(?:0|[1-9]\d*)\.){2}(?:0|[1-9]\d*)$/.test(version)) {
    process.stderr.write(
      `generate: "version" in package.json is ${JSON.stringify(version) ?? 'missing'}. Nothing was changed. ` +
        'Write three numbers without a suffix, such as "1.2.3", and run npm run generate again.\n',
    );
    process.exit(1);
  }
  const { format, resolveConfig } = await import('prettier');
  for (const [path, text] of filesWithVersion(version)) {
    // A longer version changes the width of a table.
    writeFileSync(path, path.endsWith('.md') ? await format(text, { ...(await resolveConfig(path)), filepath: path }) : text);
  }
}
