import { homedir } from 'node:os';

/** The SDK of AWS fails for a user without a home directory, such as a dynamic user of systemd. Only root can add files to `/`. */
export function ensureHomeDirectory(): void {
  try {
    homedir();
  } catch {
    process.env['HOME'] = '/';
  }
}
