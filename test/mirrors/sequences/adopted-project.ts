import type { Client } from '@env-cli/client';

import type { FakeSecretManager } from '../../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import type { RawSecrets } from '../../../libs/mirrors/providers/google/src/testing/google-stores.ts';
import { Random } from '../../../libs/consensus/simulation/src/random.ts';
import { secretManager } from '../adopted-stores/google-stores.ts';
import { teamNote, teamTags, type VendorStore } from '../adopted-stores/vendor-store.ts';

export const rules = {
  undo: 'an adopted secret keeps its versions and its settings',
  loseTags: 'the store follows each write',
  disable: 'a disabled value stays disabled',
  copy: 'a copy writes nothing into the store',
  restore: 'a value that a restore has lost stays',
} as const;

const kinds = ['undo', 'loseTags', 'disable', 'copy'] as const;

interface Parts {
  readonly google: FakeSecretManager;
  readonly secrets: RawSecrets;
  readonly client: Client;
  /** Runs the command line, and returns its exit code. */
  readonly command: (line: string) => Promise<number>;
  /** Receives the rules that a step breaks, each with the steps up to then. */
  readonly broken: Map<string, string>;
}

/** One seeded sequence of commands on a Google project with flat names. */
export class AdoptedProject {
  readonly #parts: Parts;
  readonly #random: Random;
  readonly #name: string;
  readonly #environment: string;
  readonly #store: VendorStore;
  readonly #keys: readonly string[];
  readonly #kinds: readonly (typeof kinds)[number][];
  readonly #steps: string[] = [];
  /** What programs must read from the store. Null: nothing. */
  readonly #values = new Map<string, string | null>();
  readonly #disabled = new Set<string>();
  #isBroken = false;

  /** The first seeds have one kind of step each, and the next one has only writes. All others mix them. */
  constructor(seed: number, parts: Parts) {
    this.#parts = parts;
    this.#random = new Random(seed + 1);
    this.#name = `project-${seed}`;
    this.#environment = `shop${seed}/prod`;
    this.#store = secretManager(parts.google, parts.secrets, this.#name);
    this.#keys = ['a', 'b', 'c'].map((name) => `key-${seed}${name}`);
    this.#kinds = seed <= kinds.length ? kinds.slice(seed, seed + 1) : kinds;
  }

  async adopt(): Promise<void> {
    for (const key of this.#keys) {
      await this.#store.add(key, 'first');
      await this.#store.put(key, 'old');
      this.#values.set(key, 'old');
    }
    await this.#run(`cloud adopt ${this.#name} ${this.#store.flags} --target-prefix / --into ${this.#environment} --yes`);
    await this.#run(`mirror update ${this.#name} --drift overwrite --delete-brake 100 --yes`);
  }

  async step(): Promise<void> {
    const kind = this.#random.pick([...this.#kinds, ...this.#kinds, 'set'] as const);
    if (!this.#isBroken) await this[kind](this.#random.pick(this.#keys));
  }

  async set(key = this.#keys[0]!): Promise<void> {
    const value = `new${this.#steps.length}`;
    this.#values.set(key, value);
    this.#disabled.delete(key);
    await this.#write(`set ${this.#environment} --secret ${key}=${value}`);
  }

  async undo(key: string): Promise<void> {
    const { environment } = await this.#parts.client.environments.get(this.#environment);
    const value = this.#values.get(key)!;
    this.#values.set(key, null);
    await this.#write(`unset ${this.#environment} ${key}`);
    this.#values.set(key, value);
    await this.#write(`rollback ${this.#environment} ${environment.modifyRevision} --yes`);
    if (this.#isBroken) return;
    const [{ labels }] = await this.#parts.secrets.client.getSecret({ name: this.#pathOf(key) });
    const [versions] = await this.#parts.secrets.client.listSecretVersions({ parent: this.#pathOf(key) });
    this.#check(
      labels?.['team'] === teamTags.team && versions.length > 1 && versions.every(({ state }) => state !== 'DESTROYED'),
      rules.undo,
    );
  }

  async loseTags(key: string): Promise<void> {
    this.#steps.push('lose tags');
    for (const each of this.#keys) {
      const secret = { name: this.#pathOf(each), labels: teamTags, annotations: { note: teamNote } };
      await this.#parts.secrets.client.updateSecret({ secret, updateMask: { paths: ['labels', 'annotations'] } });
    }
    await (this.#random.chance(0.5) ? this.set(key) : this.undo(key));
  }

  async disable(key: string): Promise<void> {
    this.#steps.push(`disable ${key}`);
    const { client } = this.#parts.secrets;
    const [{ name }] = await client.getSecretVersion({ name: `${this.#pathOf(key)}/versions/latest` });
    await client.disableSecretVersion({ name: name! });
    this.#values.set(key, null);
    this.#disabled.add(key);
    await this.scan(rules.disable);
  }

  async copy(key: string): Promise<void> {
    const [copy, added] = [`${this.#environment}-${this.#steps.length}`, `${key}-test`];
    await this.#run(`copy ${this.#environment} ${copy} --yes`);
    await this.#run(`set ${copy} ${added}=true`);
    this.#values.set(added, null);
    await this.scan(rules.copy);
  }

  async scan(rule: string): Promise<void> {
    await this.#parts.command(`cloud sync push --mirrors ${this.#name}`);
    await this.#checkValues(rule);
  }

  async #write(line: string): Promise<void> {
    this.#steps.push(line);
    const exitCode = await this.#parts.command(`${line} --wait mirrored`);
    await this.#checkValues(rules.loseTags);
    this.#check(exitCode === 0 || this.#disabled.size > 0, rules.loseTags);
  }

  async #run(line: string): Promise<void> {
    this.#steps.push(line);
    this.#check((await this.#parts.command(line)) === 0, 'an ordinary command succeeds');
  }

  async #checkValues(rule: string): Promise<void> {
    for (const [key, value] of this.#values) this.#check((await this.#store.read(key).catch(() => null)) === value, rule);
  }

  /** Only the first violation counts, because later ones can follow from it. */
  #check(holds: boolean, rule: string): void {
    if (holds || this.#isBroken) return;
    this.#isBroken = true;
    this.#parts.broken.set(rule, this.#steps.join('; '));
  }

  #pathOf(key: string): string {
    return `projects/${this.#name}/secrets/${key}`;
  }
}
