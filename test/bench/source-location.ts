import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { FunctionTime } from './cpu-profile.ts';

const maps = new Map<string, SourceMap | null>();

/**
 * Returns the location of a function as `path:line`, relative to the repository. Source maps give the location in our TypeScript
 * sources. Empty for native code.
 */
export function sourceLocation({ url, line, column }: Pick<FunctionTime, 'url' | 'line' | 'column'>): string {
  if (!url.startsWith('file:')) return url;
  const place = mapOf(url)?.findEntry(line, column);
  if (place !== undefined && 'originalSource' in place)
    return `${relative(process.cwd(), fileURLToPath(new URL(place.originalSource, url)))}:${place.originalLine + 1}`;
  return `${relative(process.cwd(), fileURLToPath(url))}:${line + 1}`;
}

/** Returns the owner of a location: one of our workspaces, a package, or Node.js. */
export function ownerOf(place: string): string {
  if (place === '') return 'native';
  if (place.startsWith('node:')) return 'node';
  const [, pack] = /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(place) ?? [];
  return pack ?? (/^(?:libs\/mirrors\/providers|libs\/[^/]+|apps)\/[^/]+/.exec(place)?.[0] || place);
}

function mapOf(url: string): SourceMap | null {
  const known = maps.get(url);
  if (known !== undefined) return known;
  let map: SourceMap | null = null;
  try {
    map = new SourceMap(JSON.parse(readFileSync(`${fileURLToPath(url)}.map`, 'utf8')) as SourceMapPayload);
  } catch {
    // The package has no source map. Use the location in its JavaScript file.
  }
  maps.set(url, map);
  return map;
}
