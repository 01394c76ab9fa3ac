import { type IsLaterSecret, type LaterSecrets, noLaterSecrets } from '@env-cli/environments';
import { ProtoWriter } from '@env-cli/wire';
import type { ChangeReader, Label } from '@env-cli/keyspace';

import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { writeChange } from '../../../calls/responses/change-writer.ts';
import type { ValueView } from '../../../calls/responses/environment-writer.ts';
import type { Secrets } from '../../../calls/secrets/secrets.ts';
import type { LabelledChange } from './scope.ts';

const writer = new ProtoWriter(16 * 1024);

/** An encoded `envcli.v1.Change`. */
export interface EncodedChange {
  readonly revision: number;
  readonly bytes: Encoded;
  /** Whether it shows the value of a secret. */
  readonly isRevealing: boolean;
  /** The environments that define its derived secrets. */
  readonly origins: readonly string[];
}

/** A change that is shared by several watches. It is decoded once, and encoded once for each view. */
export class SharedChange implements LabelledChange {
  readonly change: ChangeReader;
  readonly #secrets: Secrets;
  readonly #later: LaterSecrets | null;
  readonly #encoded = new Map<string, EncodedChange>();
  #labelsBefore: readonly Label[] | null | undefined;
  #labelsAfter: readonly Label[] | null | undefined;

  /** `later` is null for a change that has just been applied. Otherwise, encode the change during the read that `later` belongs to. */
  constructor(change: ChangeReader, secrets: Secrets, later: LaterSecrets | null = null) {
    this.#later = later;
    this.change = change;
    this.#secrets = secrets;
  }

  get labelsBefore(): readonly Label[] | null {
    return (this.#labelsBefore ??= this.change.kind === 'created' ? null : this.change.labelsBefore());
  }

  get labelsAfter(): readonly Label[] | null {
    return (this.#labelsAfter ??= this.change.kind === 'deleted' ? null : this.change.labelsAfter());
  }

  /** Encodes the change as `envcli.v1.Change`. Throws `Refused` if a value that must be displayed is redacted or cannot be decrypted. */
  encoded(view: ValueView, left: boolean, namesOnly: boolean): EncodedChange {
    const content = namesOnly ? 'names' : view;
    const shown = left ? `${content} left` : content;
    const earlier = this.#encoded.get(shown);
    if (earlier !== undefined) return earlier;
    let isRevealing = false;
    const origins: string[] = [];
    // The bytes are for several watches. Each of them records what it sends.
    const reveals = {
      add: () => (isRevealing = true),
      addOrigin: (origin: string) => origins.includes(origin) || origins.push(origin),
    };
    const search = view === 'concealed' ? 'possible' : 'present';
    const laterSecretsAt = (revision: number): IsLaterSecret => this.#later?.at(this.change, revision, search) ?? noLaterSecrets;
    writer.truncate(0);
    const [secrets, redacted] = [this.#secrets, this.#later?.redacted ?? null];
    writeChange(writer, this.change, { view, secrets, reveals, laterSecretsAt, redacted, isWatched: true, left, namesOnly });
    const encoded = { revision: this.change.revision, bytes: writer.take(), isRevealing, origins };
    this.#encoded.set(shown, encoded);
    return encoded;
  }
}
