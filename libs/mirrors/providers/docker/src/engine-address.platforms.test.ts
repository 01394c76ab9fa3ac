import { describe, expect, test } from '@jest/globals';

import { engineAddressOf } from './engine-address.ts';

describe('only the environment of the member says which engine a mirror uses', () => {
  const tcp = { kind: 'tcp', host: 'manager', port: 2376, certificates: '/certs' } as const;
  test.each([
    ['a socket', '', { DOCKER_HOST: 'unix:///run/docker.sock' }, { kind: 'socket', path: '/run/docker.sock' }],
    ['an address with TLS', '', { DOCKER_HOST: 'tcp://manager:2376', DOCKER_CERT_PATH: '/certs', DOCKER_TLS_VERIFY: '1' }, tcp],
    ['certificates without DOCKER_TLS_VERIFY', '', { DOCKER_HOST: 'tcp://manager', DOCKER_CERT_PATH: '/certs' }, tcp],
    ['an address without TLS', '', { DOCKER_HOST: 'tcp://manager' }, { ...tcp, port: 2375, certificates: null }],
    ['an IPv6 address', '', { DOCKER_HOST: 'tcp://[::1]:99' }, { ...tcp, host: '::1', port: 99, certificates: null }],
    ['another server', 'eu-1', { DOCKER_HOST: 'unix:///a', DOCKER_HOST_EU_1: 'unix:///b' }, { kind: 'socket', path: '/b' }],
  ] as const)('%s is accepted', (_title, server, env, address) => {
    expect(engineAddressOf(server, env)).toEqual(address);
  });

  test.each([
    ['no address', '', {}, 'DOCKER_HOST is not set in the environment of this member'],
    ['an unknown server', 'eu', { DOCKER_HOST: 'unix:///a' }, 'DOCKER_HOST_EU is not set'],
    [
      'a connection over SSH',
      '',
      { DOCKER_HOST: 'ssh://manager' },
      'DOCKER_HOST must be an address such as unix:///var/run/docker.sock',
    ],
    ['TLS without certificates', '', { DOCKER_HOST: 'tcp://m', DOCKER_TLS_VERIFY: '1' }, 'but DOCKER_CERT_PATH is not'],
  ] as const)('%s is refused', (_title, server, env, problem) => {
    expect(() => engineAddressOf(server, env)).toThrow(problem);
  });
});
