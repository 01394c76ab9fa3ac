import { execFileSync } from 'node:child_process';

/** A certificate that is its own CA, with its key, in PEM. `names` is a list such as `DNS:a.test,IP:127.0.0.1`. */
export function selfSigned(names: string): { readonly cert: string; readonly key: string } {
  const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-keyout', '-'];
  const subject = ['-subj', `/CN=${names.replace(/\W/g, '-').slice(0, 60)}`, '-addext', `subjectAltName=${names}`];
  const pem = execFileSync('openssl', ['req', '-x509', ...newKey, ...subject], { encoding: 'utf8', stdio: 'pipe' });
  const start = pem.indexOf('-----BEGIN CERTIFICATE');
  return { key: pem.slice(0, start), cert: pem.slice(start) };
}
