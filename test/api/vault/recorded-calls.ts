import { values } from './recipes.ts';

/** `TOKEN` stands for a valid token. */
interface RecordedCall {
  readonly call: string;
  readonly body?: object;
  /** The fields that clients read. */
  readonly json: object;
}

const labels = { team: 'payments' };
const mount = {
  call: 'GET sys/internal/ui/mounts/secret/payments/prod',
  json: { data: { path: 'secret/', type: 'kv', options: { version: '2' } } },
};
const lookup = { call: 'GET auth/token/lookup-self', json: { data: { id: 'TOKEN', type: 'service', renewable: true } } };
const read = {
  call: 'GET secret/data/payments/prod',
  json: {
    lease_duration: 0,
    data: { data: values, metadata: { version: 2, custom_metadata: labels, deletion_time: '', destroyed: false } },
  },
};
const earlier = { call: `${read.call}?version=1`, json: { data: { data: { DB_URL: 'old' }, metadata: { version: 1 } } } };
const metadata = {
  call: 'GET secret/metadata/payments/prod',
  json: { data: { current_version: 2, custom_metadata: labels, versions: { 2: { destroyed: false } } } },
};
const lists = [
  { call: 'GET secret/metadata?list=true', json: { data: { keys: ['payments/'] } } },
  { call: 'GET secret/metadata/payments?list=true', json: { data: { keys: ['prod'] } } },
] as const;

function login(call: string, body: object = { role: 'unused', jwt: 'TOKEN' }): RecordedCall {
  return { call, body, json: { auth: { client_token: 'TOKEN', renewable: true } } };
}

/** The methods and paths that a member received from the versions in the manual. Those of the action come from its source code. */
export const recordedCalls: Readonly<Record<string, readonly RecordedCall[]>> = {
  vault: [mount, { ...mount, call: 'GET sys/internal/ui/mounts/secret' }, read, earlier, metadata, ...lists, lookup],
  hvac: [
    login('POST auth/jwt/login'),
    login('POST auth/approle/login', { role_id: 'unused', secret_id: 'TOKEN' }),
    lookup,
    read,
    lists[1],
  ],
  'Spring Cloud Vault': [lookup, mount, read],
  'the Vault provider': [lookup, read, earlier],
  'External Secrets': [
    login('PUT auth/kubernetes/login'),
    lookup,
    ...lists,
    metadata,
    read,
    { call: 'PUT auth/token/revoke-self', json: {} },
  ],
  'vault-action': [login('POST auth/kubernetes/login', { role: 'unused', jwt: 'TOKEN\n' }), read],
};
