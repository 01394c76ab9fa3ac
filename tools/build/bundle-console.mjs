/** Bundles the web console. Its files are compressed here, because a member must not use its thread pool for that. */
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { brotliCompress, constants } from 'node:zlib';

import { build } from 'esbuild';

import { moduleOptions } from './bundling.mjs';
import { evaluatedModules } from './evaluated-modules.mjs';

export const consoleFolder = 'dist/console';
const sources = 'apps/console/src';

/** The highest quality, 11, takes three times as long and saves less than 2 %. */
const brotliOptions = { params: { [constants.BROTLI_PARAM_QUALITY]: 10 } };

async function storedFile([name, contents]) {
  return name.endsWith('.woff2')
    ? [join(consoleFolder, name), contents]
    : [join(consoleFolder, `${name}.br`), await promisify(brotliCompress)(contents, brotliOptions)];
}

/** Resolves to the contents by their paths, and to the paths of the bundled files. Writes nothing. */
export async function bundleConsole() {
  const { metafile, outputFiles } = await build({
    ...moduleOptions,
    absWorkingDir: process.cwd(),
    entryPoints: [`${sources}/main.tsx`, `${sources}/styles/console.css`],
    outdir: consoleFolder,
    publicPath: '/ui/assets',
    entryNames: '[name]-[hash]',
    platform: 'browser',
    banner: {},
    minify: true,
    target: ['chrome123', 'firefox128', 'safari18'],
    conditions: ['@env-cli/source'],
    plugins: [...moduleOptions.plugins, evaluatedModules],
    loader: { '.woff2': 'file', '.svg': 'file' },
    metafile: true,
    write: false,
  });
  const files = new Map(outputFiles.map(({ path, contents }) => [basename(path), contents]));
  const hashed = new Map([...files.keys()].map((name) => [name.replace(/-\w+(?=\.)/, ''), name]));
  const page = readFileSync(`${sources}/index.html`, 'utf8');
  files.set(
    'index.html',
    page.replaceAll(/(?<=\/ui\/assets\/)[^"]+/g, (name) => hashed.get(name)),
  );
  return { files: await Promise.all([...files].map(storedFile)), inputs: Object.keys(metafile.inputs) };
}
