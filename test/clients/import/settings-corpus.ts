import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Each file has usual settings of one platform, as `NAME=value` below `[secret]` or `[plain]`. The values are invented, and the labels are
 * model-labelled. A secret is a value that gives access, signs or decrypts. `{hex:32}` stands for random characters, and `\n` for a line break.
 */
const folder = 'test/clients/import/settings-corpus';

export interface Setting {
  readonly file: string;
  readonly name: string;
  readonly value: string;
  readonly isSecret: boolean;
  /** The hash of the name chooses the part. Do not adapt the rule to a setting of the unseen part. */
  readonly part: 'tuning' | 'unseen';
  /** Returns another value of the same file. */
  readonly valueOf: (name: string) => string | undefined;
}

const [digits, lower, upper] = ['0123456789', 'abcdefghijklmnopqrstuvwxyz', 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'];
const alphabets: Readonly<Record<string, string>> = {
  digits,
  lower,
  upper: upper + digits,
  hex: `${digits}abcdef`,
  HEX: `${digits}ABCDEF`,
  alnum: lower + upper + digits,
  symbols: `${lower}${digits}!@#$%^&*(-_=+)`,
};

const bytesOf = (seed: string, count: number): Buffer => createHash('shake256', { outputLength: count }).update(seed).digest();

/** Replaces each placeholder. The size of `base64` and `base64url` is in bytes, and that of the others in characters. */
export function withRandomParts(pattern: string, seed: string): string {
  return pattern
    .replaceAll('{uuid}', '{hex:8}-{hex:4}-{hex:4}-{hex:4}-{hex:12}')
    .replaceAll(/\{(\w+):(\d+)\}/g, (_all, kind: string, size: string, at: number) => {
      const bytes = bytesOf(`${seed} ${at}`, Number(size));
      if (kind === 'base64' || kind === 'base64url') return bytes.toString(kind);
      return Array.from(bytes, (byte) => alphabets[kind]![byte % alphabets[kind]!.length]).join('');
    });
}

export function readSettingsCorpus(): Setting[] {
  return readdirSync(folder).flatMap((file) => {
    const values = new Map<string, string>();
    const sections = readFileSync(join(folder, file), 'utf8').replace('[secret]', '').split('[plain]');
    return sections.flatMap((section, at) =>
      [...section.matchAll(/^(.+?)=(.*)$/gm)].map(([, name = '', pattern = '']): Setting => {
        const value = withRandomParts(pattern, name).replaceAll(/(?<!\\)\\n/g, '\n');
        values.set(name, value);
        const part = bytesOf(name, 1)[0]! % 2 === 0 ? 'tuning' : 'unseen';
        return { file, name, value, isSecret: at === 0, part, valueOf: (other) => values.get(other) };
      }),
    );
  });
}
