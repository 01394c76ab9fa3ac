import { HttpError, type HttpFailure, type TlsSettingNames } from './http-error.ts';
import type { Proxy } from './proxy.ts';

/** What is known about a call that failed. */
export interface FailedCall {
  readonly host: string;
  readonly proxy: Proxy | null;
  readonly hasClientCertificate: boolean;
  readonly names: TlsSettingNames;
}

/** The alerts with which a server refuses a client certificate or its absence (RFC 8446, 6.2). */
const clientCertificateAlert = /alert[ _](certificate|bad[ _]certificate|unsupported[ _]certificate|unknown[ _]ca)/i;

/** Explains an error of Node.js. Its own message is not passed on, because that can quote a header. */
export function diagnosisOf(error: unknown, call: FailedCall): HttpError {
  if (error instanceof HttpError) return error;
  const code = codeOf(error);
  const [failure, problem, next] = findingOf(code, String((error as Partial<Error> | null)?.message), call);
  return failureOf(failure, code, `${problem} (${code})${next === undefined ? '' : `: ${next}`}`, call);
}

/** Names the proxy of a call, because a user can have set the variable for other servers. */
export function failureOf(failure: HttpFailure, code: string, problem: string, { host, proxy }: FailedCall): HttpError {
  if (proxy === null) return new HttpError(failure, code, problem);
  const route = `The call used the proxy ${proxy.url.origin} in ${proxy.variable}; to connect directly, add ${host} to NO_PROXY`;
  return new HttpError(failure, code, `${problem}. ${route}`);
}

/** `outcome` is the status with which the proxy responded, or the error of the connection to it. */
export function proxyFailureOf(outcome: number | Error, host: string, { url, variable }: Proxy): HttpError {
  const reason = typeof outcome === 'number' ? `HTTP ${outcome}` : codeOf(outcome);
  const problem = typeof outcome === 'number' ? `does not connect to ${host}` : 'cannot be reached';
  const check = outcome === 407 ? 'the user and the password in the variable' : 'the proxy';
  const next = `check ${check}, or add ${host} to NO_PROXY to connect directly`;
  return new HttpError('proxy', 'ERR_PROXY_TUNNEL', `the proxy ${url.origin} in ${variable} ${problem} (${reason}): ${next}`);
}

function codeOf(error: unknown): string {
  return typeof error === 'object' && error !== null && 'code' in error ? String(error.code) : 'no response';
}

type Finding = readonly [failure: HttpFailure, problem: string, next?: string | undefined];

function findingOf(code: string, message: string, { host, hasClientCertificate, names }: FailedCall): Finding {
  const { ca = 'NODE_EXTRA_CA_CERTS', clientCertificate, serverName } = names;
  const withSetting = (verb: string): readonly [string?] =>
    clientCertificate === undefined ? [] : [`${verb} ${clientCertificate}`];
  if (/^(ENOTFOUND|EAI_)/.test(code)) return ['name-lookup', `the name ${host} cannot be resolved`, 'check the address and DNS'];
  // An alert that arrives during a write has the code EPROTO, and only its message names it.
  if (clientCertificateAlert.test(message) || (!hasClientCertificate && /alert handshake failure/.test(message))) {
    if (hasClientCertificate) return ['client-certificate', 'the server refuses the client certificate', ...withSetting('check')];
    const certainty = clientCertificateAlert.test(message) ? 'requires' : 'ended the handshake, and probably requires';
    return ['client-certificate', `the server ${certainty} a client certificate`, ...withSetting('set')];
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const next = serverName === undefined ? 'check the address' : `check the address and ${serverName}`;
    return ['untrusted-server', 'the certificate of the server is for another host name', next];
  }
  if (/^CERT_(HAS_EXPIRED|NOT_YET_VALID)$/.test(code)) {
    return ['untrusted-server', 'the certificate of the server is not valid now', 'renew it, or check the clock'];
  }
  if (!code.startsWith('ERR_') && /CERT|ISSUER|SIGNATURE|INVALID_(CA|PURPOSE)/.test(code)) {
    return ['untrusted-server', 'the certificate of the server is not trusted', `name the file of its CA in ${ca}`];
  }
  if (/^ERR_OSSL|^ERR_SSL_EE_KEY/.test(code))
    return ['tls', 'the client certificate or its key cannot be used', ...withSetting('check')];
  if (/^ERR_SSL|^EPROTO$/.test(code)) return ['tls', 'TLS failed', 'check whether the server uses https'];
  if (code.startsWith('HPE_'))
    return ['connection', 'the response is not HTTP/1.1', 'check the port, and whether the server uses https'];
  if (code === 'EMFILE') return ['connection', 'this process has too many open files', 'raise its limit (ulimit -n)'];
  if (code === 'ERR_INVALID_CHAR') return ['connection', 'a header contains a forbidden character', 'check the token'];
  if (/^(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ENOENT)$/.test(code)) {
    return ['connection', 'the connection failed', 'check the address, and whether the server is running'];
  }
  return ['connection', 'the connection failed or was lost before the response'];
}
