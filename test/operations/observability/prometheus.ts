import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { debianPrograms } from '../../support/debian-programs.ts';

/** A program of Prometheus. The packages of conda-forge lack promtool, and later versions of Debian have a separate one for it. */
export function prometheusProgram(name: 'prometheus' | 'promtool'): { readonly path: string; readonly missing: string | null } {
  for (const source of new Set(['prometheus', name])) {
    const found = debianPrograms(source, [source]);
    if ('missing' in found) return { path: name, missing: found.missing };
    const path = join(found.root, 'usr', 'bin', name);
    if (existsSync(path)) return { path, missing: null };
  }
  return { path: name, missing: `no package contains ${name}` };
}
