import { stringify } from 'yaml';

/** A document that declares variables. A string is a plain value. */
export function environmentYaml(name: string, given: Readonly<Record<string, string | object>>, spec: object = {}): string {
  const variables = Object.entries(given).map(([key, value]) =>
    Object.assign({ name: key }, typeof value === 'string' ? { value } : value),
  );
  return objectYaml('Environment', 'object', { name, variables, ...spec });
}

export function objectYaml(kind: string, name: string, spec: object): string {
  return `---\n${stringify({ apiVersion: 'env-cli.io/v1', kind, metadata: { name }, spec })}`;
}
