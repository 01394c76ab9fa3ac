import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';
import { HTTPRoute } from '@kubernetes-models/gateway-api/gateway.networking.k8s.io/v1/HTTPRoute';
import { VirtualService } from '@kubernetes-models/istio/networking.istio.io/v1/VirtualService';
import { parse } from 'yaml';

test.each([
  ['istio', VirtualService],
  ['linkerd', HTTPRoute],
])('the route for %s matches the schema of its kind', (mesh, Model) => {
  const validate = (text: string): void => new Model(parse(text) as never).validate();
  const text = readFileSync(`deploy/meshes/${mesh}/routes.yaml`, 'utf8');
  expect(() => validate(text)).not.toThrow();
  expect(() => validate(text.replace('weight: 90', 'weight: most'))).toThrow(/weight/);
});
