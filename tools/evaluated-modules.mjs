/** Puts data into the console that is derived from code which is too large for a browser, or cannot run there. */
import { execFileSync } from 'node:child_process';
import { pathToFileURL } from 'node:url';

const filter = /[/\\]src[/\\](?:provider-forms|reason-remedies)\.ts$/;
const printExports = 'console.log(JSON.stringify({ ...(await import(process.argv[1])) }))';

/** A plugin of esbuild. It runs such a module in Node.js, and bundles only its exports, which must be JSON. */
export const evaluatedModules = {
  name: 'evaluated-modules',
  setup(build) {
    build.onLoad({ filter }, ({ path }) => {
      const flags = ['--conditions=@env-cli/source', '--input-type=module', '--eval', printExports, pathToFileURL(path).href];
      return { contents: execFileSync(process.execPath, flags), loader: 'json' };
    });
  },
};
