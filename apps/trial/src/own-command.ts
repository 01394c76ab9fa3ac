/** How the user starts the command line. After a global installation, npx can look for the package in the registry. */
export function ownCommand(env: NodeJS.ProcessEnv = process.env): string {
  return env['npm_execpath'] === undefined ? 'env-cli' : 'npx env-cli';
}
