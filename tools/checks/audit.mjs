/**
 * Reports known vulnerabilities of the packages that users get: `npm run audit`. Fails if one is high or critical. Some registries have no list of
 * vulnerabilities. The check is then skipped, and the output says so. On GitHub, whose runners use the public registry, it fails instead.
 */
import { spawnSync } from 'node:child_process';

const { status, stdout, stderr } = spawnSync('npm', ['audit', '--omit=dev', '--audit-level=high', '--json'], {
  encoding: 'utf8',
  shell: process.platform === 'win32',
});
const report = reportIn(stdout);
if (report?.vulnerabilities === undefined) {
  const cause = report?.message ?? report?.error?.summary ?? stderr.trim();
  process.stdout.write(
    `Vulnerabilities were not checked, because the registry returned no list of them: ${cause || 'no reason given'}\n`,
  );
  if (process.env.GITHUB_ACTIONS === 'true') process.exitCode = 1;
} else {
  const found = Object.values(report.vulnerabilities);
  const lines = found.map(({ name, severity, range }) => `${severity}: ${name} ${range}\n`);
  process.stdout.write(found.length === 0 ? 'No known vulnerabilities.\n' : `${lines.join('')}See npm audit for the details.\n`);
  process.exitCode = status ?? 1;
}

function reportIn(text) {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
