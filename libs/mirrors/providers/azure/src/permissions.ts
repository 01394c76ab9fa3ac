const secrets = 'Microsoft.KeyVault/vaults/secrets';
const keyValues = 'Microsoft.AppConfiguration/configurationStores/keyValues';

/** The data actions of Key Vault and App Configuration, by method and path. The first match counts. */
const dataActions: readonly (readonly [RegExp, string])[] = [
  [/^GET \/(secrets(\/[^/]+\/versions)?\/?$|deletedsecrets\b)/, `${secrets}/readMetadata/action`],
  [/^GET \/secrets\//, `${secrets}/getSecret/action`],
  [/^PUT \/secrets\//, `${secrets}/setSecret/action`],
  [/^PATCH \/secrets\//, `${secrets}/update/action`],
  [/^DELETE \/secrets\//, `${secrets}/delete`],
  [/^POST \/deletedsecrets\//, `${secrets}/recover/action`],
  [/^GET \/(kv|revisions)\b/, `${keyValues}/read`],
  [/^PUT \/kv\b/, `${keyValues}/write`],
  [/^DELETE \/kv\b/, `${keyValues}/delete`],
];

/** The action that a role must allow for a request. Empty if it is not known. */
export function permissionOf(method: string, path: string): string {
  const [, provider, resource] = /^\/subscriptions\/.*\/providers\/(Microsoft\.\w+)\/(.+)$/.exec(path) ?? [];
  if (resource === undefined) return dataActions.find(([pattern]) => pattern.test(`${method} ${path}`))?.[1] ?? '';
  // In a path of the Resource Manager, types and names alternate.
  const types = resource.split('/').filter((_segment, index) => index % 2 === 0);
  return [provider, ...types, { GET: 'read', POST: 'action' }[method] ?? 'write'].join('/');
}
