import { chmodSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { createAuthority, type Credential, hostsOf, jurisdictionsOf } from '@env-cli/certificates';
import { renameOverSync } from '@env-cli/system';

import { CliError, refusedError } from '../errors/cli-error.ts';
import { inputLimits, readFileWithin } from '../formats/bounded-input.ts';

/** The new CA between `cluster renew --new-ca` and `--retire-old-ca`. */
export const nextAuthorityName = 'next-ca';

/** A directory with a CA and its certificates. A name such as `member-1` stands for `member-1.pem` and `member-1-key.pem`. */
export class CertificateFolder {
  readonly path: string;
  readonly #ca: string;

  constructor(directory: string, authorityName = 'ca') {
    this.#ca = authorityName;
    this.path = resolve(directory);
  }

  fileOf(name: string): string {
    return join(this.path, `${name}.pem`);
  }

  has(name: string): boolean {
    return existsSync(this.fileOf(name));
  }

  /** The ids of the members with a certificate, in ascending order. */
  memberIds(): readonly number[] {
    const ids = this.#files().flatMap((file) => /^member-([1-9]\d{0,9})\.pem$/.exec(file)?.[1] ?? []);
    return ids.map(Number).toSorted((a, b) => a - b);
  }

  hasUsers(): boolean {
    return this.#files().some((file) => /^user-.+\.pem$/.test(file));
  }

  /** The hosts in the certificate of a member. Null if the certificate is missing or damaged. */
  hostsOf(memberId: number): readonly string[] | null {
    try {
      return hostsOf(this.#read(`member-${memberId}`, ''));
    } catch {
      return null;
    }
  }

  /** The jurisdictions in the certificate of a region. Null if the certificate is missing or damaged. */
  jurisdictionsOf(name: string): readonly string[] | null {
    try {
      return jurisdictionsOf(this.#read(name, ''));
    } catch {
      return null;
    }
  }

  authority(): Credential {
    if (!this.has(this.#ca)) {
      throw refusedError(
        `${this.path} contains no CA. Name its directory with --directory, such as FOLDER/certs of 'env-cli cluster init'. For a new CA, run 'env-cli certs create'`,
      );
    }
    const next = 'Restore the file, or choose another directory';
    return {
      key: this.#read(`${this.#ca}-key`, `This key signs new certificates. ${next}`),
      certificate: this.#read(this.#ca, next),
    };
  }

  /** The new CA as soon as `ca.pem` contains it, so that the certificate of a user outlasts the old CA. */
  authorityOfUsers(): Credential {
    if (!this.has(this.#ca) || !this.has(nextAuthorityName)) return this.authority();
    const next = new CertificateFolder(this.path, nextAuthorityName).authority();
    // The key of the old CA can be lost.
    return this.#read(this.#ca, 'Restore the file').includes(next.certificate) ? next : this.authority();
  }

  /** If the directory is new, Git ignores its private keys. */
  createHiddenFromGit(): void {
    try {
      if (mkdirSync(this.path, { recursive: true, mode: 0o700 }) !== undefined)
        writeFileSync(join(this.path, '.gitignore'), '*-key.pem\n');
    } catch {
      // The first write reports the problem.
    }
  }

  async createAuthority(): Promise<Credential> {
    const authority = await createAuthority();
    this.write(this.#ca, authority);
    return authority;
  }

  write(name: string, { certificate, key }: Credential): void {
    try {
      mkdirSync(this.path, { recursive: true, mode: 0o700 });
      replaceFile(this.fileOf(`${name}-key`), key, 0o600);
      replaceFile(this.fileOf(name), certificate, 0o644);
    } catch (error) {
      throw refusedError(`cannot write ${this.fileOf(name)} (${(error as NodeJS.ErrnoException).code}). Check the directory`);
    }
  }

  #files(): readonly string[] {
    try {
      return readdirSync(this.path);
    } catch {
      // The directory does not exist yet. The first write reports other problems.
      return [];
    }
  }

  #read(name: string, next: string): string {
    try {
      return readFileWithin(this.fileOf(name), inputLimits.credential).toString();
    } catch (error) {
      if (error instanceof CliError) throw error;
      throw refusedError(`cannot read ${this.fileOf(name)} (${(error as NodeJS.ErrnoException).code}). ${next}`);
    }
  }
}

/** Replaces a file atomically, because members watch their certificate files. */
function replaceFile(path: string, text: string, mode: number): void {
  const temporaryPath = `${path}.new`;
  writeFileSync(temporaryPath, text, { mode });
  chmodSync(temporaryPath, mode);
  renameOverSync(temporaryPath, path);
}
