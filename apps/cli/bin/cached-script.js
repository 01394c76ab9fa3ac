// Runs a script of tools/bundle-start.mjs with the byte code of an earlier run. The compile cache of Node.js lacks the functions that V8 compiles at their
// first call, which are most. Byte code contains constants of the source, and no values of the program.
'use strict';

const fs = require('node:fs');
const { createRequire } = require('node:module');
const { dirname, join } = require('node:path');
const { pathToFileURL } = require('node:url');
const { Script } = require('node:vm');

/** A program that runs longer has completed its start. V8 would later discard the byte code of that start. */
const saveAfterMs = 3000;
/** Each version of the program and of Node.js has its own files, of about 1 MB each. */
const filesMax = 12;
const fileBytesMax = 32 * 1024 * 1024;
const extension = '.bytecode';

/** The first line of `file` is a comment with the hash of the rest. Each `name` has its own cache. A null directory keeps nothing. */
exports.runCached = (file, { directory, name }) => {
  const source = fs.readFileSync(file, 'utf8');
  const hash = source.slice('// '.length, source.indexOf('\n'));
  const path = directory && join(directory, `${name}-${hash}-${process.version}-${process.arch}${extension}`);
  const cachedData = path ? readOwnFile(path) : undefined;
  const script = new Script(source, { filename: file, cachedData });
  // The help needs few functions. V8 rejects byte code that was compiled with other flags.
  const isHelp = process.argv.includes('--help') || process.argv.includes('-h');
  if (path && !isHelp && (cachedData === undefined || script.cachedDataRejected)) saveAfterStart(script, path);
  script.runInThisContext()(createRequire(file), pathToFileURL(file).href);
};

/** Ignores a file that another user can have written, for example if `sudo` has kept the home directory. */
function readOwnFile(path) {
  let file;
  try {
    file = fs.openSync(path, 'r');
    const { uid, mode, size } = fs.fstatSync(file);
    const isOwn = process.getuid === undefined || (uid === process.getuid() && (mode & 0o022) === 0);
    return isOwn && size <= fileBytesMax ? fs.readFileSync(file) : undefined;
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) fs.closeSync(file);
  }
}

/** A run that fails early has not compiled the functions that a successful one needs. */
function saveAfterStart(script, path) {
  const onExit = (code) => code === 0 && save(script, path);
  process.once('exit', onExit);
  setTimeout(() => {
    process.off('exit', onExit);
    save(script, path);
  }, saveAfterMs).unref();
}

function save(script, path) {
  const temporary = `${path}.${process.pid}-${Math.random().toString(36).slice(2)}${extension}`;
  try {
    fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const file = fs.openSync(temporary, 'wx', 0o600);
    try {
      fs.writeFileSync(file, script.createCachedData());
      // V8 does not check the content, so a file that a power failure has damaged would crash each start.
      fs.fsyncSync(file);
    } catch (error) {
      fs.unlinkSync(temporary);
      throw error;
    } finally {
      fs.closeSync(file);
    }
    fs.renameSync(temporary, path);
    removeOldest(dirname(path));
  } catch {
    // The directory is read-only or full. The program only starts more slowly.
  }
}

function removeOldest(directory) {
  const paths = fs.readdirSync(directory).flatMap((name) => (name.endsWith(extension) ? [join(directory, name)] : []));
  const newestFirst = paths.map((path) => ({ path, ms: fs.statSync(path).mtimeMs })).toSorted((a, b) => b.ms - a.ms);
  for (const { path } of newestFirst.slice(filesMax)) fs.rmSync(path, { force: true });
}
