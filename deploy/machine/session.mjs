// Serves one job of the command line: a request on each line of the standard input, and its result on the standard output.
import { appendFileSync, closeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { isDeepStrictEqual } from 'node:util';
import { gunzipSync } from 'node:zlib';

import { activate, completeActivation, keepCopies, stageFiles, stagePermit, writeRecord } from './activation.mjs';
import { checkConfiguration, checkEmptyMachine } from './checks.mjs';
import { inspect, installedHashes } from './inspection.mjs';
import { archivePackage, nextPackage, stagePackage, writeTree } from './packages.mjs';
import { enable, isRunning, journal, start } from './service.mjs';
import { chunkOf, disable, hasMember, installedFiles, knowsLeader, setAside, undoDisable } from './survivor.mjs';
import { etc, opt, remove, run } from './system.mjs';

/** The lock that refuses a second job. The lock on descriptor 9 makes the next job wait until this process has ended. */
const jobLock = 8;
/** The command line sends empty lines. Without them, its machine or the network has failed. */
const silenceMsMax = 120_000;

/** @param {Record<string, string>} files */
const decoded = (files) => Object.fromEntries(Object.entries(files).map(([name, text]) => [name, Buffer.from(text, 'base64')]));

/**
 * The fields of all requests. Each operation gets those that it names.
 * @typedef {Record<'configuration' | 'permit' | 'archive' | 'digest' | 'keptIn' | 'script' | 'path' | 'bytes' | 'host' | 'suffix', string>
 *   & Record<'files' | 'expected', Record<string, string>>
 *   & Record<'removed' | 'kept' | 'names', string[]>
 *   & Record<'limitMs' | 'port' | 'offset' | 'bytesMax', number>
 *   & Record<'withNextPackage' | 'isRunning' | 'isEnabled', boolean>} Input
 */

/** @type {Record<string, (input: Input) => unknown>} */
const operations = {
  inspect: () => completeActivation().then(inspect),
  isRunning,
  journal,
  enable,
  disable,
  undoDisable,
  knowsLeader,
  hasMember: ({ host, port }) => hasMember(host, port),
  setAside: ({ suffix }) => setAside(suffix),
  installedFiles: ({ names, bytesMax }) => installedFiles(names, bytesMax),
  archivePackage: ({ path }) => archivePackage(path),
  read: ({ path, offset }) => chunkOf(path, offset),
  checkEmpty: ({ configuration }) => checkEmptyMachine(configuration),
  checkFiles: ({ files, removed, withNextPackage }) =>
    checkConfiguration(withNextPackage ? nextPackage : opt, decoded(files), removed),
  stagePackage: ({ archive }) =>
    stagePackage((root) => writeTree(root, decoded(JSON.parse(String(gunzipSync(Buffer.from(archive, 'base64'))))))),
  stageFiles: ({ files, removed, digest }) => stageFiles(decoded(files), removed, digest),
  stagePermit: ({ configuration, permit }) => stagePermit(configuration, permit),
  record: (record) => writeRecord(etc, record),
  async restart({ files, removed, digest, withNextPackage, expected, kept, keptIn, limitMs }) {
    if (!isDeepStrictEqual(installedHashes(), expected))
      throw new Error(`a file in ${etc} or the unit was edited during this job`);
    keepCopies(kept, keptIn);
    await stageFiles(decoded(files), removed, digest);
    await activate(withNextPackage);
    await start(limitMs);
  },
  run: ({ script }) => run(['sh', '-c', script], { timeout: 0 }),
  remove: ({ path }) => remove(path),
  append: ({ path, bytes }) => appendFileSync(path, Buffer.from(bytes, 'base64'), { mode: 0o600 }),
};

/** @param {object} response */
function respond(response) {
  process.stdout.write(`\nenv-cli ${JSON.stringify(response)}\n`);
}

/** @param {string} line */
async function serve(line) {
  try {
    const { operation, input } = JSON.parse(line);
    respond({ result: await operations[operation](input) });
  } catch (error) {
    // The message of a syntax error quotes the input.
    respond({
      problem:
        error instanceof SyntaxError
          ? `a request, a package.json or the record in ${etc} is damaged`
          : /** @type {Error} */ (error).message,
    });
  }
}

process.umask(0o022);
// An operation continues when the command line is killed, so that a stopped member starts again.
process.stdout.on('error', () => {});
process.on('SIGHUP', () => {});
const lines = createInterface({ input: process.stdin });
const silence = setTimeout(() => lines.close(), silenceMsMax).unref();
process.stdin.on('data', () => silence.refresh());
lines.on('line', (line) => {
  if (line !== '') void serve(line);
});
lines.once('close', () => {
  closeSync(jobLock);
  process.stdin.destroy();
});
respond({});
