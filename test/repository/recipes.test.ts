import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

const page = (name: string): string => readFileSync(`docs/${name}.md`, 'utf8');

test.each(['mirrors/google', 'mirrors/google-workloads'])('%s grants each role that it creates at Google Cloud', (name) => {
  const text = page(name);
  const roles = text.match(/(?<=gcloud iam roles create )\w+/g)!;
  expect(roles.filter((role) => !text.includes(`--role projects/$PROJECT/roles/${role} `))).toEqual([]);
});

test('the recipe for Cloud Run lets the service read a secret before the service refers to it', () => {
  expect(page('mirrors/google-workloads')).toMatch(
    /gcloud secrets add-iam-policy-binding (\S+) [^`]*roles\/secretmanager\.secretAccessor[^`]*--update-secrets \w+=\1:/,
  );
});

test('the recipes for EKS Pod Identity install its agent, and allow its session tags to both roles', () => {
  expect(page('platforms/kubernetes-store')).toMatch(/sts:TagSession[^#]*--addon-name eks-pod-identity-agent/);
  expect(page('mirrors/aws')).toMatch(/--role-arn.*sts:TagSession/);
});

test("the example with Node.js's slim image installs the CAs that a reverse proxy, STS and GitHub need", () => {
  expect(page('guide/containers')).toMatch(/FROM node:\S+-slim[^`]*install [^`]*ca-certificates/);
});
