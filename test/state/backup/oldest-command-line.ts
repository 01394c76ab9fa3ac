import { oldestNode } from '../../clients/client/oldest-node.ts';
import { runProgram } from '../../kit/program.ts';

/** Runs the command line on Node.js 20, which the clients of some clouds do not officially support. Resolves to its output. */
export async function onOldestNode(args: readonly string[], env: NodeJS.ProcessEnv): Promise<string> {
  const node = oldestNode();
  if ('missing' in node) throw new Error(node.missing);
  const withoutMetadata = { AWS_EC2_METADATA_DISABLED: 'true', METADATA_SERVER_DETECTION: 'none', ...env };
  return (await runProgram([node.path, 'apps/cli/bin/env-cli.js', ...args], { env: withoutMetadata })).stdout;
}
