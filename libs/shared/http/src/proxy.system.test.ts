import { expect, test } from '@jest/globals';

import { proxyFor } from './proxy.ts';
import { retryAfterMsOf } from './retry-after.ts';

const HTTPS_PROXY = 'http://proxy.test:3128';

test.each([
  ['', 'example.com', false],
  ['*', 'example.com', true],
  ['example.com', 'example.com', true],
  ['example.com', 'a.b.example.com', true],
  ['example.com', 'example.com.', true],
  ['example.com', 'badexample.com', false],
  ['.example.com', 'a.example.com', true],
  ['.example.com', 'example.com', true],
  ['*.example.com', 'a.example.com', true],
  ['*.example.com', 'example.com', false],
  ['a.test, EXAMPLE.com ,,', 'Example.COM', true],
  ['my-host', 'my-host', true],
  ['bücher.test', 'xn--bcher-kva.test', true],
  ['example.com:443', 'example.com', true],
  ['example.com:8443', 'example.com', false],
  ['10.96.0.0/12', '10.111.255.1', true],
  ['10.96.0.0/12', '10.112.0.1', false],
  ['10.96.0.0/12', 'example.com', false],
  ['10.1.2.3/8', '10.200.0.1', true],
  ['10.0.0.1-10.0.0.9', '10.0.0.9', true],
  ['10.0.0.1-10.0.0.9', '10.0.0.10', false],
  ['10.0.0.1:6443', '10.0.0.1:6443', true],
  ['10.0.0.1:6443', '10.0.0.1', false],
  ['0.0.1', '10.0.0.1', false],
  ['fd12::/16', '[fd12::1]', true],
  ['2001:db8:0::1', '[2001:db8::1]', true],
  ['[2001:db8::1]:8443', '[2001:db8::1]:8443', true],
  ['[2001:db8::1]:8443', '[2001:db8::1]', false],
  ['10.0.0.0/99,10.0.0.9-10.0.0.1,:443,/,.', '10.0.0.1', false],
  ['', 'localhost', true],
  ['', '127.8.0.1', true],
  ['', '[::1]', true],
  ['<-loopback>', '127.0.0.1', false],
  ['<-loopback>,127.0.0.0/8', '127.0.0.1', true],
  ['<-loopback>', '169.254.169.254', true],
  ['', '[fd00:ec2::254]', true],
  ['', 'metadata.google.internal', true],
])('with NO_PROXY=%j, the call to %s is direct: %s', (NO_PROXY, host, isDirect) => {
  expect(proxyFor(`https://${host}/`, { HTTPS_PROXY, NO_PROXY }) === null).toBe(isDirect);
});

test.each([
  ['https', { HTTPS_PROXY: 'proxy.test:3128' }, 'http://proxy.test:3128'],
  ['https', { HTTPS_PROXY: 'https://proxy.test' }, 'https://proxy.test'],
  ['https', { HTTPS_PROXY, https_proxy: 'lower.test' }, 'http://lower.test'],
  ['https', { HTTPS_PROXY, https_proxy: '' }, HTTPS_PROXY],
  ['https', { HTTPS_PROXY, no_proxy: 'other.test', NO_PROXY: 'example.com' }, undefined],
  ['https', { HTTPS_PROXY, no_proxy: 'example.com' }, undefined],
  ['https', { HTTP_PROXY: HTTPS_PROXY }, undefined],
  ['http', { HTTPS_PROXY }, undefined],
  ['http', { http_proxy: HTTPS_PROXY }, HTTPS_PROXY],
])('a call with %s and the variables %j uses the proxy %s', (scheme, env, origin) => {
  expect(proxyFor(`${scheme}://example.com`, env)?.url.origin).toBe(origin);
});

test.each(['socks5://ann:hunter2@proxy.test', 'http://ann:hunter2@', 'http://ann:hunter2%@proxy.test'])(
  'the proxy %s is refused without its password, except for excluded hosts',
  (value) => {
    expect(() => proxyFor('https://example.com', { HTTPS_PROXY: value })).toThrow(
      /^HTTPS_PROXY is not the URL of an HTTP proxy, such as \S+ correct it, or add example.com to NO_PROXY$/,
    );
    expect(proxyFor('https://example.com', { HTTPS_PROXY: value, NO_PROXY: 'example.com' })).toBeNull();
  },
);

test.each([
  ['7', 7_000],
  ['0.5', 500],
  ['Sun, 06 Nov 1994 08:49:37 GMT', 37_000],
  ['Sunday, 06-Nov-94 08:49:37 GMT', 37_000],
  ['Sun Nov  6 08:49:37 1994', 37_000],
  ['Sat, 05 Nov 1994 08:49:37 GMT', 0],
  ['99999999999', 3_600_000],
  ['-1', null],
  ['', null],
  ['soon', null],
  [undefined, null],
])('Retry-After: %s requests a wait of %s ms', (header, waitMs) => {
  expect(retryAfterMsOf(header, Date.UTC(1994, 10, 6, 8, 49))).toBe(waitMs);
});
