const restVerbs = { GET: 'get', POST: 'create', PUT: 'update', PATCH: 'update', DELETE: 'delete' } as const;

/** The IAM permission of a gRPC method: `addSecretVersion` needs `secretmanager.versions.add`. */
export function permissionOfMethod(service: string, method: string): string {
  const [, verb, type = ''] = /^([a-z]+)(.*?)s?$/.exec(method) ?? [];
  const collection = type === 'SecretVersion' ? 'versions' : `${type.charAt(0).toLowerCase()}${type.slice(1)}s`;
  return `${service}.${collection}.${verb}`;
}

/** The IAM permission of a standard REST method. After the version, collections and names alternate in its path. */
export function permissionOfRequest(service: string, method: keyof typeof restVerbs, path: string): string {
  const segments = path.split('/');
  const isCollection = segments.length % 2 === 0;
  return `${service}.${segments.at(isCollection ? -1 : -2)}.${isCollection && method === 'GET' ? 'list' : restVerbs[method]}`;
}
