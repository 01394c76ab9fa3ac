import { parseAllDocuments } from 'yaml';

import { runProgram } from '../../../kit/program.ts';
import type { Manifest } from './objects.ts';
import { toolPath } from './requirements.ts';

/** The objects of the release `env-cli` in the namespace `env-cli`. Rejects with the message of Helm. */
export async function renderChart(values: object = {}, args: readonly string[] = []): Promise<Manifest[]> {
  const command = [toolPath('helm4'), 'template', 'env-cli', 'deploy/chart', '--namespace=env-cli', '--values=-', ...args];
  const { stdout } = await runProgram(command, { env: { KUBECONFIG: '/dev/null' }, stdin: JSON.stringify(values) });
  return parseAllDocuments(stdout).flatMap((document) => (document.toJS() as Manifest | null) ?? []);
}
