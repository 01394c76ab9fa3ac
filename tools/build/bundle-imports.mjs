/** Makes `import()` of a package work in a bundle as it does in Node.js. */
import { dirname, relative } from 'node:path';

const namespace = 'imported';

/**
 * With `splitting`, esbuild puts a CommonJS module that is loaded with `import()` into a chunk whose only export is `default`. The
 * named exports are lost, and the program fails only when it reaches that line. A static import keeps them.
 *
 * This plugin therefore puts a module with a static import in front of each package. The names of a CommonJS module are not known
 * before it runs, so the module exports `then`, and `import()` resolves to the value that `then` passes on.
 *
 * The build fails if such a chunk remains.
 */
export const namedImports = {
  name: 'named-imports',
  setup(build) {
    build.initialOptions.metafile = true;
    const root = build.initialOptions.absWorkingDir ?? process.cwd();
    build.onResolve({ filter: /./ }, async ({ path: specifier, kind, importer, resolveDir, pluginData }) => {
      if (kind !== 'dynamic-import' || pluginData === namespace) return undefined;
      const { path, external } = await build.resolve(specifier, { kind, importer, resolveDir, pluginData: namespace });
      if (external || !/[/\\]node_modules[/\\]/.test(path)) return undefined;
      // Other tools take an input in node_modules for a file of a package. With `.mjs`, `default` has the meaning of Node.js.
      return { namespace, path: `${relative(root, path).replaceAll('node_modules', 'package')}.mjs`, pluginData: path };
    });
    build.onLoad({ filter: /./, namespace }, ({ pluginData: path }) => ({
      contents: `import * as all from ${JSON.stringify(path)};\nexport const then = (resolve) => resolve(all);`,
      resolveDir: dirname(path),
    }));
    build.onEnd(({ metafile }) => ({ errors: metafile === undefined ? [] : lostExportsOf(metafile) }));
  },
};

/** One error for each `import()` of a chunk that lacks its named exports. */
function lostExportsOf({ inputs, outputs }) {
  return Object.values(outputs)
    .flatMap(({ imports }) => imports.filter(({ kind, external }) => kind === 'dynamic-import' && !external))
    .map(({ path }) => outputs[path]?.entryPoint)
    .filter((input) => inputs[input]?.format === 'cjs')
    .map((input) => ({ text: `${input} is CommonJS, and its import() would have no named exports: import it statically` }));
}
