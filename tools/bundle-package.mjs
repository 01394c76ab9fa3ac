/**
 * Builds the programs of the package `env-cli` into `dist`: the command line, the member, its threads and the trial cluster,
 * together with all packages that they use except the dependencies in package.json. package.json lists the files of the package.
 * Reasons: docs/decisions/0044-packages.md.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { cyclonedxEsbuildPlugin } from '@cyclonedx/cyclonedx-esbuild';
import { build } from 'esbuild';

import { completeBillOfMaterials } from './bill-of-materials.mjs';
import { absentPackages, licencesOf, moduleOptions } from './bundling.mjs';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const read = (path) => JSON.parse(readFileSync(path, 'utf8'));

/** Packages that read .proto files next to their code, with the folder of those files. The package has them in `dist/lib/files`. */
const protoFolders = { 'grpc-health-check': 'proto/health', '@grpc/reflection': 'build/proto/grpc' };

/** Packages that name a folder of .proto files next to their code, but do not read it. Clients of Google Cloud have their definitions as JSON. */
const unreadProtoFolders = ['google-gax'];

/** `fetch-blob` loads this package only if Node.js has no `ReadableStream`, which all supported versions have. */
const unusedPolyfills = ['web-streams-polyfill/*'];

/** Nest loads these packages in a way that esbuild does not see. */
const hiddenImports = {
  "createRequire(import.meta.url)('@grpc/grpc-js')": "import * as grpcOfBundle from '@grpc/grpc-js';",
  'createRequire(import.meta.url)(protoLoader)': "import * as protoLoaderOfBundle from '@grpc/proto-loader';",
};

/** Changes the code of packages that expects to lie in `node_modules`. */
const movedPackages = {
  name: 'moved-packages',
  setup({ onLoad }) {
    const folders = [...Object.keys(protoFolders), ...unreadProtoFolders].join('|');
    onLoad({ filter: new RegExp(`node_modules[/\\\\](?:${folders})[/\\\\]build[/\\\\].*\\.js$`) }, ({ path }) => {
      const folder = path
        .split(/node_modules[/\\]/)
        .at(-1)
        .split(/[/\\]/)
        .slice(0, -1)
        .join('/');
      const place = `(bundleFile + '/../files/${folder}')`;
      return { contents: readFileSync(path, 'utf8').replaceAll('__dirname', place), loader: 'js' };
    });
    onLoad({ filter: /microservices[/\\]server[/\\]server-grpc\.js$/ }, ({ path }) => {
      let contents = readFileSync(path, 'utf8');
      for (const [hidden, statement] of Object.entries(hiddenImports)) {
        if (!contents.includes(hidden)) throw new Error(`${path} does not contain ${hidden}: look how it loads the package now`);
        contents = `${statement}\n${contents.replace(hidden, / as (\w+)/.exec(statement)[1])}`;
      }
      return { contents, loader: 'js' };
    });
  },
};

const { version, dependencies } = read('package.json');
const server = read('apps/server/package.json');
/** The programs that the server starts by their names: the member, its threads and the trial cluster. */
const programs = Object.entries(server.exports)
  .filter(([, target]) => typeof target === 'object')
  .map(([name, target]) => ({ name: name.slice('./'.length), source: join('apps/server', target['@env-cli/source']) }));

rmSync('dist', { recursive: true, force: true });
const { metafile } = await build({
  ...moduleOptions,
  entryPoints: [
    { out: 'env-cli', in: 'apps/cli/src/main.ts' },
    ...programs.map(({ name, source }) => ({ out: name, in: source })),
  ],
  outdir: 'dist/lib',
  chunkNames: '[name]-[hash]',
  // Not minified: a stack trace shows the line, and minified lines have thousands of characters.
  keepNames: true,
  // The oldest Node.js that the command line runs on.
  target: 'node20',
  conditions: ['@env-cli/source'],
  external: [...Object.keys(dependencies), ...absentPackages, ...unusedPolyfills],
  plugins: [
    ...moduleOptions.plugins,
    movedPackages,
    cyclonedxEsbuildPlugin({ outputFile: '../sbom.cdx.json', outputReproducible: true, logLevel: 'silent' }),
  ],
  banner: {
    js: `${moduleOptions.banner.js}
import { fileURLToPath as pathOfBundle } from 'node:url';
const bundleFile = pathOfBundle(import.meta.url);`,
  },
  metafile: true,
});

for (const [name, folder] of Object.entries(protoFolders)) {
  cpSync(join('node_modules', name, folder), join('dist/lib/files', name, folder), { recursive: true });
}
completeBillOfMaterials('dist/sbom.cdx.json', dependencies);
writeFileSync('dist/THIRD-PARTY-LICENSES.txt', licencesOf(Object.keys(metafile.inputs)));
// The programs find each other under the name of the server's workspace, as they do in a clone, and their version here.
const manifest = {
  name: server.name,
  version,
  type: 'module',
  exports: {
    ...Object.fromEntries(programs.map(({ name }) => [`./${name}`, `./lib/${name}.js`])),
    './package.json': './package.json',
  },
  optionalDependencies: server.optionalDependencies,
};
writeFileSync('dist/package.json', `${JSON.stringify(manifest, null, 2)}\n`);
