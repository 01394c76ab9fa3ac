import { registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';

import { assert, decodeUtf8 } from '@env-cli/support';

import type { Mutant } from './mutants.ts';
import { applyEdits, locateEdit } from './source-edit.ts';

const mark = '?mutant=';
const planted = new Map<string, ReturnType<typeof locateEdit>[]>();
let hooked = false;

/** The functions that run seeds and shrink a failed run. */
export type Runner = typeof import('./seeds.ts') & typeof import('./shrink.ts');

/**
 * Imports the simulator again, with the bug of a mutant in its modules. The bug exists only in the memory of this process: no file
 * changes, and the product contains no switch for it.
 */
export async function importMutant(mutant: Mutant): Promise<Runner> {
  const [seeds, shrinking] = await Promise.all(['./seeds.ts', './shrink.ts'].map((file) => importPlanted(mutant, file)));
  return { ...seeds, ...shrinking } as Runner;
}

/** {@link importMutant} for one module. `file` is relative to this one. */
export async function importPlanted({ name, edits }: Pick<Mutant, 'name' | 'edits'>, file: string): Promise<object> {
  hook();
  planted.set(name, edits.map(locateEdit));
  return (await import(new URL(file, import.meta.url).href + mark + encodeURIComponent(name))) as object;
}

function hook(): void {
  if (hooked) return;
  hooked = true;
  registerHooks({
    resolve: (specifier, context, next) => {
      const [parent, name] = context.parentURL?.split(mark) ?? [];
      if (name === undefined) return next(specifier, context);
      const resolved = next(specifier, { ...context, parentURL: parent });
      const isOwn = resolved.url.startsWith('file:') && !resolved.url.includes('/node_modules/');
      return isOwn ? { ...resolved, url: resolved.url + mark + name } : resolved;
    },
    load: (url, context, next) => {
      const [file, name] = url.split(mark);
      const edits = name === undefined ? undefined : planted.get(decodeURIComponent(name));
      if (edits === undefined) return next(url, context);
      const loaded = next(file!, context);
      assert(loaded.source instanceof Uint8Array || typeof loaded.source === 'string', 'a module has a source');
      const source = typeof loaded.source === 'string' ? loaded.source : decodeUtf8(loaded.source);
      const path = fileURLToPath(file!);
      return {
        ...loaded,
        source: applyEdits(
          source,
          edits.filter((edit) => edit.file === path),
        ),
      };
    },
  });
}
