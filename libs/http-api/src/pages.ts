import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';

import { refusal } from './failure.ts';
import type { Route } from './listener/exchange.ts';

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
};

const pageHeaders = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; connect-src 'self'; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  vary: 'accept-encoding',
} as const;

const assetsPath = '/ui/assets/';
const indexName = 'index.html';

interface ConsoleFile {
  readonly type: string;
  readonly plain: Buffer;
  readonly compressed: Buffer | null;
}

/** `dist/console`. This code runs from `dist/lib`, and in tests from its workspace. */
function builtFolder(): string {
  const [, root = import.meta.url] = /^(.*\/)(?:dist\/lib|libs\/http-api)\//.exec(import.meta.url) ?? [];
  return fileURLToPath(new URL('dist/console', root));
}

/** Serves the console from memory, because file calls and `zlib` would share the thread pool with the syncs of the log. */
export function consoleRoute(folder: string = builtFolder()): Route {
  const files = new Map(filesIn(folder));
  return {
    name: 'console',
    methods: ['GET', 'HEAD'],
    isPublic: true,
    matches: (path) => path === '/' || path === '/ui' || path.startsWith('/ui/'),
    serve: (exchange) => {
      const { path } = exchange;
      if (!path.startsWith('/ui/')) return exchange.respond(302, { location: '/ui/' }, '');
      if (files.size === 0)
        throw refusal('PATH_NOT_FOUND', "this build does not contain the console. Run 'npm run build' and start again");
      const name = path.startsWith(assetsPath) ? path.slice(assetsPath.length) : indexName;
      const file = files.get(name);
      if (file === undefined) throw refusal('PATH_NOT_FOUND', 'this version of the console has no such file. Reload the page');
      const compressed = /\bgzip\b(?!; ?q=0(?![.\d]*[1-9]))/.test(exchange.header('accept-encoding') ?? '')
        ? file.compressed
        : null;
      const headers = {
        ...pageHeaders,
        'content-type': file.type,
        ...(compressed !== null && { 'content-encoding': 'gzip' }),
        ...(name !== indexName && { 'cache-control': 'public, max-age=31536000, immutable' }),
      };
      return exchange.respond(200, headers, compressed ?? file.plain);
    },
  };
}

function* filesIn(folder: string): Iterable<readonly [string, ConsoleFile]> {
  for (const stored of existsSync(folder) ? readdirSync(folder) : []) {
    const name = stored.replace(/\.gz$/, '');
    const type = types[extname(name)];
    if (type === undefined) continue;
    const bytes = readFileSync(join(folder, stored));
    yield [
      name,
      name === stored ? { type, plain: bytes, compressed: null } : { type, plain: gunzipSync(bytes), compressed: bytes },
    ];
  }
}

/** `/openapi.json`. */
export function documentRoute(json: string): Route {
  const body = Buffer.from(json);
  return {
    name: 'openapi',
    methods: ['GET', 'HEAD'],
    isPublic: true,
    matches: (path) => path === '/openapi.json',
    serve: (exchange) => exchange.respond(200, { 'content-type': 'application/json' }, body),
  };
}
