// Runs a script of tools/build/bundle-start.mjs with the byte code of an earlier run. The compile cache of Node.js lacks the functions that V8 compiles at their
// first call, which are most. Byte code contains constants of the source, and no values of the program.
'use strict';

const { createHash } = require('node:crypto');
const fs = require('node:fs');
const { createRequire } = require('node:module');
const paths = require('node:path');
const { pathToFileURL } = require('node:url');
const { Script } = require('node:vm');

/** A program that runs longer has completed its start. V8 would later discard the byte code of that start. */
const saveAfterMs = 3000;
/** Each version of the program and of Node.js has its own files, of about 1 MB each. */
const filesMax = 12;
const fileBytesMax = 32 * 1024 * 1024;
const extension = '.bytecode';

/** Each file begins with this checksum of the rest. V8 has none, and crashes on damaged byte code. */
const checksumOf = (bytes) => createHash('sha1').update(bytes).digest();
const checksumBytes = 20;

/** The first line of `file` is a comment with the hash of the rest. Each `name` has its own cache. A null directory keeps nothing. */
exports.runCached = (file, { directory, name }) => {
  const source = fs.readFileSync(file, 'utf8');
  const hash = source.slice('// '.length, source.indexOf('\n'));
  const path = directory && paths.join(directory, `${name}-${hash}-${process.version}-${process.arch}${extension}`);
  const cachedData = path ? readOwnFile(path) : undefined;
  const script = new Script(source, { filename: file, cachedData });
  // The help needs few functions. V8 rejects byte code that was compiled with other flags.
  const isHelp = process.argv.includes('--help') || process.argv.includes('-h');
  if (path && !isHelp && (cachedData === undefined || script.cachedDataRejected)) saveAfterStart(script, path);
  script.runInThisContext()(createRequire(file), pathToFileURL(file).href);
};

/** Ignores a file that is damaged, or that another user can have written, for example if `sudo` has kept the home directory. */
function readOwnFile(path) {
  let file;
  try {
    file = fs.openSync(path, 'r');
    const { uid, mode, size } = fs.fstatSync(file);
    const isOwn = process.getuid === undefined || (uid === process.getuid() && (mode & 0o022) === 0);
    if (!isOwn || size > fileBytesMax) return undefined;
    const bytes = fs.readFileSync(file);
    const code = bytes.subarray(checksumBytes);
    return checksumOf(code).equals(bytes.subarray(0, checksumBytes)) ? code : undefined;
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
    fs.mkdirSync(paths.dirname(path), { recursive: true, mode: 0o700 });
    const code = script.createCachedData();
    try {
      fs.writeFileSync(temporary, Buffer.concat([checksumOf(code), code]), { flag: 'wx', mode: 0o600 });
      fs.renameSync(temporary, path);
    } finally {
      fs.rmSync(temporary, { force: true });
    }
    removeOldest(paths.dirname(path));
  } catch {
    // The directory is read-only or full. The program only starts more slowly.
  }
}

function removeOldest(directory) {
  const files = fs.readdirSync(directory).flatMap((name) => (name.endsWith(extension) ? [paths.join(directory, name)] : []));
  const newestFirst = files.map((path) => ({ path, ms: fs.statSync(path).mtimeMs })).toSorted((a, b) => b.ms - a.ms);
  for (const { path } of newestFirst.slice(filesMax)) fs.rmSync(path, { force: true });
}
