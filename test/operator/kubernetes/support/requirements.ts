import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

import { describeWhere } from '../../../support/capability.ts';
import { condaPrograms } from '../../../support/conda-programs.ts';
import { kubernetesOrSkip } from '../../../support/kubernetes-server.ts';

const tools = {
  kubectl: ['kubernetes-client=1.34.3', 'kubectl'],
  helm3: ['kubernetes-helm=3.19.0', 'helm'],
  helm4: ['kubernetes-helm=4.2.0', 'helm'],
} as const;

export type Tool = keyof typeof tools;

/** Installs a program if it is missing, and returns its path. */
export function toolPath(tool: Tool): string {
  const [requirement, name] = tools[tool];
  const found = condaPrograms(requirement);
  if ('missing' in found) throw new Error(found.missing);
  return join(found.bin, name);
}

export interface Needs {
  /** The tests run pods. */
  readonly nodes?: boolean;
}

/** `describe` for tests that need the programs of Kubernetes. */
export function describeKubernetes(title: string, needs: Needs, tests: () => void): void {
  describeWhere(title, missing(needs), tests);
}

function missing({ nodes = false }: Needs): string | null {
  if (nodes && spawnSync('unshare', ['--mount', '--pid', '--fork', 'setpriv', '--reuid=10001', 'true']).status !== 0)
    return 'pods need Linux, util-linux and the right of root to create mount and process namespaces';
  return kubernetesOrSkip() === null ? 'the programs of Kubernetes are not installed' : null;
}
