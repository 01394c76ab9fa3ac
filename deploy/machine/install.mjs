// The work of the script `install`, in the folder of a member.
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

import { activate, completeActivation, stageFiles, stagePermit } from './activation.mjs';
import { checkEmptyMachine } from './checks.mjs';
import { stagePackage } from './packages.mjs';
import { start } from './service.mjs';
import { etc, filesIn, isSameMember, mustRun, remove, textOf } from './system.mjs';

const startMsMax = 60_000;

/**
 * Removes what editors on Windows add.
 * @param {string} name
 */
function contentOf(name) {
  const bytes = readFileSync(name);
  return /\.(toml|service|env)$/.test(name) ? Buffer.from(String(bytes).replace(/^\uFEFF|\r(?=\n)/g, '')) : bytes;
}

/** @param {string} configuration */
async function install(configuration) {
  await checkEmptyMachine(configuration);
  await stagePackage((root) => mustRun('cp', '-R', resolve('package'), root));
  const names = filesIn('.').filter((name) => !['install', 'new-cluster'].includes(name));
  await stageFiles(Object.fromEntries(names.map((name) => [name, contentOf(name)])), [], null);
  const permit = textOf('new-cluster');
  if (permit !== null) await stagePermit(configuration, permit);
  await activate(true);
}

try {
  await completeActivation();
  const [wanted, installed] = [String(contentOf('member.toml')), textOf(`${etc}/member.toml`)];
  if (installed === null) await install(wanted);
  else if (isSameMember(installed, wanted)) console.log('The member is already installed. Its files stay as they are.');
  else throw new Error(`${etc}/member.toml belongs to another member or cluster. Check that this is the right machine`);
  remove('new-cluster');
  await start(startMsMax);
  console.log('The member runs.');
} catch (error) {
  console.error(`install: ${/** @type {Error} */ (error).message}`);
  process.exitCode = 1;
}
