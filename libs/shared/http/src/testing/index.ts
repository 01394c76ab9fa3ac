export { selfSigned } from './self-signed.ts';
export { TestProxy } from './test-proxy.ts';
