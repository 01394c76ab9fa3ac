// Checks that change nothing. Each one throws the reason for a refusal.
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';

import { probe } from './service.mjs';
import {
  dataDirOf,
  etc,
  filesIn,
  isPublic,
  isSameMember,
  mustRun,
  opt,
  optionsIn,
  remove,
  run,
  textOf,
  unitName,
  unitPath,
} from './system.mjs';

const systemdVersionMin = 252;
/** In memory, because it holds keys. */
const trial = '/run/env-cli-check';

/** @param {string} configuration */
export async function checkEmptyMachine(configuration) {
  const { stdout } = await run(['systemctl', '--version']);
  if (Number(/\d+/.exec(stdout)) < systemdVersionMin)
    throw new Error(`systemd is missing or too old. Install version ${systemdVersionMin} or newer`);
  // An interrupted restore has already written the data of this member.
  const isStaged = isSameMember(textOf(`${etc}.next/member.toml`) ?? '', configuration);
  const used = [etc, ...(isStaged ? [] : ['/var/lib/env-cli', `${dataDirOf(configuration)}/identity`])].find(existsSync);
  if (used !== undefined)
    throw new Error(`${used} exists, so this machine has had a member. Move its files away, or use another machine`);
  if (existsSync(opt) && !existsSync(`${opt}/.unfinished`)) throw new Error(`${opt} exists. Move it away`);
  for (const address of optionsIn(configuration, 'listen|peer_listen')) {
    if (!(await probe('listen', address)))
      throw new Error(`cannot listen on ${address}. Check that this is the right machine, and that the port is free`);
  }
}

/**
 * Lets the server in `root` check a copy of the files, with the variables and credentials of the unit.
 * @param {string} root
 * @param {Record<string, Buffer>} files
 * @param {string[]} removed
 */
export async function checkConfiguration(root, files, removed) {
  remove(trial);
  mkdirSync(`${trial}/credentials`, { recursive: true, mode: 0o700 });
  try {
    if (existsSync(etc)) await mustRun('cp', '-a', `${etc}/.`, `${trial}/etc`);
    else mkdirSync(`${trial}/etc`);
    for (const name of [...removed, ...Object.keys(files)]) remove(`${trial}/etc/${name}`);
    for (const [name, bytes] of Object.entries(files))
      writeFileSync(`${trial}/etc/${name}`, name === 'member.toml' ? inTrial(String(bytes)) : bytes, { mode: 0o600 });
    const dropIns = filesIn(`${unitPath}.d`).filter((name) => name.endsWith('.conf'));
    const unit = inTrial([files[unitName], ...dropIns.map((name) => textOf(`${unitPath}.d/${name}`))].join('\n'));
    copyCredentials(unit);
    requireReadable(unit, files);
    const words = wordsOf(settingsOf(unit, 'ExecStart').join(' '));
    const server = words.findIndex((word) => /env-cli-server(\.js)?$/.test(word));
    const args = server < 0 ? ['--config', `${trial}/etc/member.toml`] : words.slice(server + 1);
    const program = [`${root}/node_modules/.bin/node`, `${root}/apps/server/bin/env-cli-server.js`];
    const { code, stderr } = await run([...program, '--check-config', ...args], { env: variablesOf(unit) });
    if (code !== 0) throw new Error(`the server refuses the files of the folder: ${withoutTrial(stderr.trim())}`);
  } finally {
    remove(trial);
  }
}

/**
 * The check of the server runs as root, and so cannot find a file that the user of the member cannot read.
 * @param {string} unit
 * @param {Record<string, Buffer>} files
 */
function requireReadable(unit, files) {
  const user = settingsOf(unit, 'User').at(-1) ?? 'root';
  if (user === 'root') return;
  const options = [...inTrial(String(files['member.toml'])).matchAll(/^[^#\n]*?["']([^"'\n]+)["']/gm)].map(([, value]) => value);
  const values = new Set([...options, ...Object.values(variablesOf(unit))]);
  for (const [name, bytes] of Object.entries(files).filter(([each]) => values.has(`${trial}/etc/${each}`))) {
    const found = statSync(`${etc}/${name}`, { throwIfNoEntry: false });
    if (found === undefined ? isPublic(name, bytes) : found.uid !== 0 || (found.mode & 0o044) !== 0) continue;
    throw new Error(
      `only root can read ${etc}/${name}. Add LoadCredential=${name}:${etc}/${name} to ${unitName} in the folder, and use the path /run/credentials/${unitName}/${name}`,
    );
  }
}

/** @param {string} text */
function inTrial(text) {
  return text.replaceAll(`${etc}/`, `${trial}/etc/`).replaceAll(`/run/credentials/${unitName}/`, `${trial}/credentials/`);
}

/** @param {string} text */
function withoutTrial(text) {
  return text.replaceAll(`${trial}/etc/`, '').replaceAll(`${trial}/credentials/`, '');
}

/**
 * An empty value resets the list.
 * @param {string} unit
 * @param {string} name
 */
function settingsOf(unit, name) {
  const lines = unit.replaceAll('\\\n', ' ').matchAll(new RegExp(`^\\s*${name} *=(.*)$`, 'gm'));
  const values = [...lines].map(([, value]) => value.trim().replaceAll('%d', `${trial}/credentials`));
  return values.slice(values.lastIndexOf('') + 1);
}

/** @param {string} text */
function unquoted(text) {
  return text.replace(/"([^"]*)"|'([^']*)'/g, '$1$2');
}

/** @param {string} line */
function wordsOf(line) {
  return (line.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map(unquoted);
}

/** @param {string} unit */
function copyCredentials(unit) {
  for (const [name, path] of settingsOf(unit, 'LoadCredential').map((value) => value.split(':'))) {
    if (!path?.startsWith('/')) continue;
    if (!existsSync(path)) throw new Error(`the unit loads ${withoutTrial(path)}, which is missing. Add the file to the folder`);
    writeFileSync(`${trial}/credentials/${name}`, readFileSync(path), { mode: 0o600 });
  }
}

/** @param {string} unit */
function variablesOf(unit) {
  const files = settingsOf(unit, 'EnvironmentFile').map((path) => path.replace(/^-/, ''));
  if (existsSync(`${trial}/etc/member.env`) && !files.includes(`${trial}/etc/member.env`))
    throw new Error(`the unit does not read member.env. Add EnvironmentFile=-${etc}/member.env to ${unitName} in the folder`);
  const lines = files.flatMap((path) => inTrial(textOf(path) ?? '').split('\n')).map((line) => unquoted(line.trim()));
  const pairs = [...settingsOf(unit, 'Environment').flatMap(wordsOf), ...lines].map((line) => /^(\w+)\s*=\s*(.*)$/.exec(line));
  return Object.fromEntries(pairs.filter((pair) => pair !== null).map((pair) => pair.slice(1)));
}
