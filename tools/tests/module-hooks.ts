import { readFileSync } from 'node:fs';
import { createRequire, registerHooks, setSourceMapsSupport } from 'node:module';

import type * as Esbuild from 'esbuild';

const require = createRequire(import.meta.url);
const jestGlobals = new URL('jest-globals.ts', import.meta.url).href;
const decorator = /^\s*@[A-Z]\w+\(/m;

/** Lets Node.js import suites. It strips types by itself, but cannot run the decorators of the server. */
export function registerModuleHooks(): void {
  setSourceMapsSupport(true);
  registerHooks({
    resolve: (specifier, context, next) => next(specifier === '@jest/globals' ? jestGlobals : specifier, context),
    load(url, context, next) {
      const source = url.includes('/apps/server/src/') ? readFileSync(new URL(url), 'utf8') : '';
      if (!decorator.test(source)) return next(url, context);
      const { code } = (require('esbuild') as typeof Esbuild).transformSync(source, {
        loader: 'ts',
        sourcefile: url,
        sourcemap: 'inline',
        tsconfigRaw: { compilerOptions: { experimentalDecorators: true, verbatimModuleSyntax: true } },
      });
      return { format: 'module', source: code, shortCircuit: true };
    },
  });
}
