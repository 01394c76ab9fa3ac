import { closeSync, openSync, writeSync } from 'node:fs';

/** Size of the text that is written to the file at once, in characters. */
const chunkCharactersMax = 2 ** 20;

export function environmentName(index: number): string {
  return `tenants/${String(index).padStart(8, '0')}`;
}

/** The four variables of an environment. */
export function variablesOf(index: number): Readonly<Record<string, string>> {
  return {
    DATABASE_URL: `postgres://db.internal/tenant-${String(index).padStart(8, '0')}`,
    LOG_LEVEL: 'info',
    POOL_SIZE: '20',
    REGION: 'eu-west-1',
  };
}

/** Length of the names and values of an environment. etcd gets one key with a value of this length for it. */
export const environmentBytes = Object.entries(variablesOf(0)).flat().join('').length;

/** Writes the environments from `from` to `to` (exclusive) as JSON Lines for `env-cli import`. */
export function writeEnvironments(path: string, from: number, to: number): void {
  const file = openSync(path, 'w');
  try {
    let text = '';
    for (let index = from; index < to; index++) {
      text += `${JSON.stringify({ name: environmentName(index), variables: variablesOf(index) })}\n`;
      if (text.length < chunkCharactersMax && index < to - 1) continue;
      writeSync(file, text);
      text = '';
    }
  } finally {
    closeSync(file);
  }
}
