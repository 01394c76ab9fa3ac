import { hash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';

import type * as Sdk from '@env-cli/client';

import { closedAtEnd } from '../kit/lifetime.ts';

const folder = new URL('./builds/', import.meta.url);
const ending = '.json.br';
/** Maximum size of an unpacked build, far above the usual size. */
const unpackedBytesMax = 64 * 1024 * 1024;

/** A build of an earlier commit, created by `npm run pack:build`. */
export interface PackedBuild {
  readonly format: 1;
  /** For example `level-1-fff30fe`. */
  readonly name: string;
  /** The commit that was built. */
  readonly commit: string;
  /** The version that the build reports. */
  readonly version: string;
  /** File contents by path. */
  readonly files: Readonly<Record<string, string>>;
}

/** The names of all stored builds, sorted by feature level. */
export function packedBuilds(): string[] {
  return readdirSync(folder)
    .filter((file) => file.endsWith(ending))
    .map((file) => file.slice(0, -ending.length))
    .toSorted((a, b) => levelOf(a) - levelOf(b) || a.localeCompare(b));
}

/** The names of the stored builds that users can run. A build counts as released unless it is listed here. */
export function releasedBuilds(): string[] {
  return packedBuilds().filter((name) => !['level-1-fff30fe'].includes(name));
}

/** The release whose members, regions and clients work with this version. Of the other builds, only the data must open. */
export const previousRelease = 'level-8-0442d89';

/** The feature level of a build, from the start of its name. */
export function levelOf(build: string): number {
  return Number(/^level-(\d+)-/.exec(build)![1]);
}

/** Reads a stored build. */
export function readBuild(name: string): PackedBuild {
  const bytes = brotliDecompressSync(readFileSync(new URL(`${name}${ending}`, folder)), { maxOutputLength: unpackedBytesMax });
  const build = JSON.parse(bytes.toString()) as PackedBuild;
  if (build.format !== 1) throw new Error(`the packed build ${name} has another format: create it again with npm run pack:build`);
  return build;
}

/** Unpacks a build into a new directory. Returns the path of its server program. `sdk.js` and `cli.js` are next to it. */
export function unpackBuild(name: string, target: string): string {
  const { files } = readBuild(name);
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(target, path)), { recursive: true });
    writeFileSync(join(target, path), text);
  }
  // The build does not contain binaries and packages that read their own files. These come from this clone.
  symlinkSync(fileURLToPath(new URL('../../node_modules', import.meta.url)), join(target, 'node_modules'), 'junction');
  return join(target, 'dist', 'main.js');
}

/**
 * The folder of an unpacked build, which all suites share and none may change. Node.js finds compiled code by the path of a
 * program, so a constant path also shortens each start.
 */
export function folderOf(name: string): string {
  // The link to `node_modules` depends on the place of the clone.
  const digest = hash('sha256', Buffer.concat([Buffer.from(folder.href), readFileSync(new URL(`${name}${ending}`, folder))]));
  const target = fileURLToPath(new URL(`../../.cache/packed-builds/${name}-${digest.slice(0, 12)}`, import.meta.url));
  if (existsSync(target)) return target;
  const partial = `${target}.${randomUUID()}`;
  unpackBuild(name, partial);
  try {
    renameSync(partial, target);
  } catch (error) {
    rmSync(partial, { recursive: true });
    // Another suite may have been faster.
    if (!existsSync(target)) throw error;
  }
  return target;
}

/** The server program in {@link folderOf}. */
export function serverOf(name: string): string {
  return join(folderOf(name), 'dist', 'main.js');
}

/** The command that starts the command line of a build. */
export function cliOf(name: string): readonly string[] {
  return [process.execPath, join(folderOf(name), 'dist', 'cli.js')];
}

/** The SDK of a build, with the types of the current one. The builds before level 3 have none, and get the oldest one. */
export async function sdkOf(name: string): Promise<typeof Sdk> {
  const build = levelOf(name) < 3 ? 'level-3-d3131d3' : name;
  return (await import(join(folderOf(build), 'dist', 'sdk.js'))) as typeof Sdk;
}

/** A client of the SDK of a build, which is closed at the end of the running test, block or file. */
export async function clientOf(name: string, addresses: string, options: Sdk.ClientOptions = {}): Promise<Sdk.Client> {
  const { connect } = await sdkOf(name);
  return closedAtEnd(await connect(addresses, { timeoutMs: 120_000, connectTimeoutMs: 120_000, ...options }));
}
