import { readdir, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { refusedError } from '../../errors/cli-error.ts';
import { inputLimits, InputTotal } from '../../formats/bounded-input.ts';
import { readText } from '../../formats/read-text.ts';
import { declaresNothing, formatSource, type Manifest, refusedAt } from '../../manifest-format/manifest.ts';
import type { Io } from '../../output/io.ts';
import { parseManifests } from './parse-manifests.ts';

/** Encrypted manifests are included, so that they are refused and not pruned. */
const manifestName = /(?<!^kustomization)\.(?:ya?ml|json)(?:\.age|\.enc|\.sops)?$/i;

/** Reads files, directories and `-`. Each of them must contain an object, because a program that fails in a pipe prints nothing. */
export async function readManifests(
  io: Io,
  paths: readonly string[],
  { prune }: { readonly prune: boolean },
): Promise<readonly Manifest[]> {
  const manifests = new Map<string, Manifest>();
  const total = new InputTotal('Apply them in several parts, each with its own --set.');
  for (const path of new Set(paths)) {
    let isEmpty = true;
    const from = path === '-' ? 'standard input' : path;
    for (const file of path === '-' ? [from] : await filesOf(path).catch(cannotRead(path))) {
      const text = await readText(io, path === '-' ? path : file, inputLimits.manifests);
      total.add(text.length);
      // `PROGRAM > FILE` leaves an empty file if the program fails.
      if (prune && file !== from && isEmptied(text))
        throw refusedAt(
          { file, line: 1 },
          'the file is empty, so --prune would delete its environments. Restore or remove the file',
        );
      for (const manifest of parseManifests(file, text)) {
        addOnce(manifests, manifest);
        isEmpty = false;
      }
    }
    if (!isEmpty) continue;
    const next =
      path === '-' ? 'Check the program that writes to it' : "To create one, run 'env-cli export --manifest ENVIRONMENT'";
    throw refusedError(`${from} contains no Environment, Schema or Mirror. ${next}. Nothing was written.`);
  }
  return [...manifests.values()];
}

/** Whether a file is blank, or contains only the `{}` that `sops -d` prints for an empty document. */
function isEmptied(text: string): boolean {
  return text.trim() === '' || /^\s*(?:\{\}\s*)+$/.test(text.replaceAll(/^(?:---|[ \t]*#.*)/gm, ''));
}

function addOnce(manifests: Map<string, Manifest>, manifest: Manifest): void {
  const key = `${manifest.kind} ${manifest.name}`;
  const first = manifests.get(key);
  // Several objects can deliver one environment.
  if (first !== undefined && declaresNothing(manifest)) return;
  if (first !== undefined && !declaresNothing(first))
    throw refusedAt(manifest.source, `${key} is already declared in ${formatSource(first.source)}. Remove one of them`);
  manifests.set(key, manifest);
}

async function filesOf(path: string): Promise<readonly string[]> {
  return (await stat(path)).isDirectory() ? await filesBelow(path, new Set()) : [path];
}

/** Follows links, and visits each directory once. */
async function filesBelow(directory: string, visited: Set<string>): Promise<readonly string[]> {
  const real = await realpath(directory);
  if (visited.has(real)) return [];
  visited.add(real);
  const files: (readonly string[])[] = [];
  for (const name of (await readdir(directory)).toSorted()) {
    if (name.startsWith('.')) continue;
    const path = join(directory, name);
    if ((await stat(path)).isDirectory()) files.push(await filesBelow(path, visited));
    else if (manifestName.test(name)) files.push([path]);
  }
  return files.flat();
}

function cannotRead(path: string): (error: unknown) => never {
  return (error) => {
    throw refusedError(`cannot read ${path}: ${(error as Error).message}`);
  };
}
