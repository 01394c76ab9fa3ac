export { fetchOf } from './fetch.ts';
export { HttpClient, type HttpClientOptions } from './http-client.ts';
export { HttpError, type HttpFailure, type TlsSettingNames } from './http-error.ts';
export type { HttpRequest, HttpResponse, TlsSettings } from './messages.ts';
export { openFilesMax } from './open-files.ts';
export { type Proxy, type ProxyEnvironment, proxyFor } from './proxy.ts';
export { retryAfterMsOf } from './retry-after.ts';
