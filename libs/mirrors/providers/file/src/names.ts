/** The folder for the manifest, inside the target. No environment has a name that starts with a dot. */
export const manifestFolder = '.env-cli-manifest';

/** Maximum length of a file name in bytes. */
const nameBytesMax = 255;

/** A segment of an environment's name. It cannot be `..`, a hidden file or a path. */
const segment = /^[a-z0-9][a-z0-9._-]*$/;

/** Node.js can create such files on Windows, but other programs open a device or drop the dot. */
const reservedOnWindows = /(?:^|\/)(?:con|prn|aux|nul|com\d|lpt\d)(?:[./]|$)|\.\//;

/** The reason why an environment's name cannot be a file name; null if it can. */
export function nameProblem(environment: string, extension: string): string | null {
  if (!environment.split('/').every((part) => segment.test(part))) return `${environment} is not a valid file name`;
  if (process.platform === 'win32' && reservedOnWindows.test(environment))
    return `${environment} is not a valid file name on Windows: use another name for the environment`;
  const longest = stampName(`${environment}${extension}`).length;
  if (longest <= nameBytesMax) return null;
  return `the name is ${longest - nameBytesMax} bytes too long for a file: shorten the name of the environment`;
}

/**
 * The name of a file's manifest entry. Each file has its own entry. If a paused leader and its successor write at the same time,
 * they therefore cannot overwrite each other's entries. `+` replaces `/`, because no environment's name contains it.
 */
export function stampName(file: string): string {
  return `${file.replaceAll('/', '+')}.stamp`;
}

/** The file of a manifest entry; null if the name is not one of an entry. */
export function fileOfStamp(name: string): string | null {
  return name.endsWith('.stamp') ? name.slice(0, -'.stamp'.length).replaceAll('+', '/') : null;
}

/** The name of the note that the mirror created a folder. The mirror removes only such folders. */
export function folderNote(folder: string): string {
  return `${folder.replaceAll('/', '+')}.folder`;
}

/** The parent folders of a file, the outermost first: `a/b/c.env` → `a`, `a/b`. */
export function foldersOf(file: string): string[] {
  const parts = file.split('/').slice(0, -1);
  return parts.map((_part, at) => parts.slice(0, at + 1).join('/'));
}
