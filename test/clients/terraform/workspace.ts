import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { attemptProgram } from '../../kit/program.ts';

const secretLines = Array.from({ length: 3 }, () => randomBytes(18).toString('hex'));

export const secret = `-----BEGIN "KEY"-----\n${secretLines.join('\n')}\n-----END KEY-----`;

/** Single lines survive each way to escape a line break. Base64 has three alignments. */
const traces = secretLines.flatMap((line) => [line, ...[0, 1, 2].map((from) => btoa(line.slice(from, from + 30)))]);

export function hasSecret(content: string | Buffer): boolean {
  return traces.some((trace) => content.includes(trace));
}

interface Outcome {
  readonly exitCode: number;
  /** Both streams, with single spaces in place of all white space. */
  readonly output: string;
  /** The places that contain the secret. */
  readonly leaks: readonly string[];
}

/** The folder of one configuration with its state. */
export class Workspace {
  readonly folder: string;
  readonly #env: Readonly<Record<string, string>>;

  constructor(folder: string, env: Readonly<Record<string, string>>) {
    this.folder = folder;
    this.#env = { ...env, TF_LOG: 'trace', TF_LOG_PATH: join(folder, 'trace.log') };
  }

  write(content: string, name = 'main.tf'): void {
    writeFileSync(join(this.folder, name), content);
  }

  read(name: string): string {
    return readFileSync(join(this.folder, name), 'utf8');
  }

  async shell(script: string): Promise<Outcome> {
    rmSync(join(this.folder, 'trace.log'), { force: true });
    const result = await attemptProgram(['sh', '-ec', script], { cwd: this.folder, env: this.#env });
    const output = result.output.replaceAll(/\s+/g, ' ');
    return { exitCode: result.exitCode, output, leaks: [...(hasSecret(output) ? ['output'] : []), ...this.#filesWithSecret()] };
  }

  /** Returns the output of a script that must have this exit code, and must leave the secret nowhere. */
  async run(script: string, expectedCode = 0): Promise<string> {
    const { exitCode, output, leaks } = await this.shell(script);
    if (leaks.length > 0) throw new Error(`${script} left the secret in ${leaks.join(', ')}`);
    if (exitCode !== expectedCode) throw new Error(`${script} ended with ${exitCode}: ${output}`);
    return output;
  }

  /** Applies a saved plan, and requires that the next plan is empty. */
  apply(configuration?: string): Promise<string> {
    if (configuration !== undefined) this.write(configuration);
    return this.run('tofu plan -out plan; tofu apply plan; tofu plan -detailed-exitcode');
  }

  refused(configuration: string): Promise<string> {
    this.write(configuration);
    return this.run('tofu apply -auto-approve', 1);
  }

  #filesWithSecret(): string[] {
    return readdirSync(this.folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !['signing-key.pem', 'terraform-provider-envcli'].includes(entry.name))
      .filter(({ parentPath, name }) => {
        const path = join(parentPath, name);
        return hasSecret(name === 'plan' ? execFileSync('unzip', ['-p', path]) : readFileSync(path));
      })
      .map(({ name }) => name);
  }
}
