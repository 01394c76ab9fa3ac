import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly version: string };
const files = [
  'docs/platforms/kubernetes.md',
  'docs/platforms/kubernetes-store.md',
  'docs/platforms/kubernetes-environments.md',
  'docs/programs/agent.md',
  'docs/programs/container-recipes.md',
  'deploy/sidecar/deployment.yaml',
  'deploy/chart/templates/NOTES.txt',
];
const text = files.map((file) => readFileSync(file, 'utf8')).join('\n');
const distinct = (pattern: RegExp): string[] => [...new Set(text.match(pattern))];

test('all examples for Kubernetes name the image that the installation builds', () => {
  expect(distinct(/(?<=\$REGISTRY\/|example\.com\/)env-cli\S*:[\d.]+/g)).toEqual([`env-cli/operator:${version}`]);
});

test('all examples save the master key under one name, and name its key when they put it back', () => {
  expect(distinct(/(?<=base64 -d > )\S*master\.key/g)).toEqual(['~/env-cli-master.key']);
  expect(distinct(/(?<=main-master-key )--from-file=[^"]*/g)).toEqual(['--from-file=master.key=']);
});

test('each example waits for a pod before it reads its log', () => {
  const before = [...text.matchAll(/^(.*)\nkubectl logs /gm)].map(([, line]) => line!.split(' ', 2).join(' '));
  expect(new Set(before)).toEqual(new Set(['kubectl rollout', 'kubectl wait']));
});
