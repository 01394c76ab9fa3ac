// The modules in this folder run as root on the machine of a member, with Node.js 18 or newer and without dependencies.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';

export const service = 'env-cli-server';
export const unitName = `${service}.service`;
export const unitPath = `/etc/systemd/system/${unitName}`;
export const etc = '/etc/env-cli';
export const opt = '/opt/env-cli';
/** systemd gives this directory to the user of the member, and links /var/lib/env-cli to it. */
export const privateData = '/var/lib/private/env-cli';
export const recordName = '.record.json';

const programMsMax = 900_000;

/**
 * Never rejects.
 * @param {string[]} command
 * @param {{ env?: NodeJS.ProcessEnv, timeout?: number }} options
 * @returns {Promise<{ code: number, stdout: string, stderr: string }>}
 */
export function run([program, ...args], options = {}) {
  return new Promise((resolve) => {
    /** @type {(error: { code?: unknown } | null, stdout: string, stderr: string) => void} */
    const done = (error, stdout, stderr) => resolve({ code: error === null ? 0 : Number(error.code) || 1, stdout, stderr });
    execFile(program, args, { cwd: '/', timeout: programMsMax, ...options }, done).stdin?.end();
  });
}

/** @param {...string} command */
export async function mustRun(...command) {
  const { code, stderr } = await run(command);
  if (code !== 0) throw new Error(`'${command.join(' ')}' failed: ${stderr.trim()}`);
}

/** @param {string} path */
export function textOf(path) {
  return existsSync(path) ? readFileSync(path, 'utf8') : null;
}

/**
 * Null if the file does not exist.
 * @param {string} path
 */
export function jsonOf(path) {
  return JSON.parse(textOf(path) ?? 'null');
}

/** @param {Buffer | string} bytes */
export function hashOf(bytes) {
  return createHash('sha256').update(bytes).digest('hex');
}

/** @param {string} path */
export function remove(path) {
  rmSync(path, { recursive: true, force: true });
}

/**
 * The names of the plain files, without hidden ones.
 * @param {string} directory
 */
export function filesIn(directory) {
  /** @param {string} name */
  const isFile = (name) => statSync(`${directory}/${name}`, { throwIfNoEntry: false })?.isFile();
  return (existsSync(directory) ? readdirSync(directory) : []).filter((name) => !name.startsWith('.') && isFile(name));
}

/** @param {string} name */
export function installedPath(name) {
  return name === unitName ? unitPath : `${etc}/${name}`;
}

/**
 * The values of an option in all sections of member.toml. `name` is a regular expression.
 * @param {string} configuration
 * @param {string} name
 */
export function optionsIn(configuration, name) {
  return [...configuration.matchAll(new RegExp(`^\\s*(?:${name})\\s*=\\s*["']?([^"'\\s#]+)`, 'gm'))].map(([, value]) => value);
}

/**
 * @param {string} one
 * @param {string} other
 */
export function isSameMember(one, other) {
  return ['cluster_id', 'member_id'].every((name) => optionsIn(one, name)[0] === optionsIn(other, name)[0]);
}

/** @param {string} configuration */
export function dataDirOf(configuration) {
  const [path = privateData] = optionsIn(configuration, 'data_dir');
  return path === '/var/lib/env-cli' && !existsSync(path) ? privateData : path;
}

/**
 * Whether all users may read a new file. A file of another type can have credentials beside a certificate.
 * @param {string} name
 * @param {Buffer} bytes
 */
export function isPublic(name, bytes) {
  if (name === 'member.toml') return true;
  return /\.(pem|crt|cer)$/.test(name) && bytes.includes('BEGIN CERTIFICATE') && !bytes.includes('PRIVATE KEY');
}
