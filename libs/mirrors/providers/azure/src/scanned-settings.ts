import type { ConfigurationSetting } from '@azure/app-configuration';
import type { StampOwner } from '@env-cli/mirroring';
import type { ReadCalls } from '@env-cli/outbox';

import { noLabel } from './setting-names.ts';
import type { SettingReader } from './setting-reader.ts';
import { marks, stampOf } from './stamp-tags.ts';

/** Maximum size of the list that a scan keeps, in characters. The labels beyond it are listed again. */
const charactersMax = 32 * 1_024 * 1_024;
/** Maximum age of a list that replaces a read, in milliseconds. */
const ageMsMax = 60_000;

interface Scan {
  readonly begunMs: number;
  /** The key-values by label. Null: they were used, or are incomplete or outdated. */
  readonly labels: Map<string, ConfigurationSetting[] | null>;
  /** The environments that the scan is about to compare. */
  readonly due: Set<string>;
}

/** Lets a scan compare with its first list, which has all values and tags. A free store allows only 1,000 requests a day. */
export class ScannedSettings {
  readonly #store: SettingReader;
  #scan: Scan | null = null;

  constructor(store: SettingReader) {
    this.#store = store;
  }

  /** Lists the store. The next read of each yielded environment uses this list. */
  async *environmentsOf(owner: StampOwner, calls: ReadCalls): AsyncGenerator<string> {
    const scan: Scan = { begunMs: performance.now(), labels: new Map(), due: new Set() };
    this.#scan = scan;
    let isComplete = false;
    try {
      for (const environment of await this.#list(scan, owner, calls)) {
        scan.due.add(environment);
        yield environment;
      }
      isComplete = true;
    } finally {
      for (const label of scan.labels.keys()) if (!isComplete || !scan.due.has(label)) scan.labels.delete(label);
    }
  }

  async *pages(environment: string, calls: ReadCalls): AsyncGenerator<readonly ConfigurationSetting[]> {
    const scan = this.#scan;
    const listed = scan?.due.has(environment) && performance.now() - scan.begunMs <= ageMsMax && scan.labels.get(environment);
    this.forget(environment);
    if (listed) yield listed;
    else yield* this.#store.pages(environment, calls);
  }

  /** Call it after a write, because a running list can have missed that. */
  forget(environment: string): void {
    this.#scan?.labels.set(environment, null);
  }

  async #list({ labels }: Scan, owner: StampOwner, calls: ReadCalls): Promise<ReadonlySet<string>> {
    const owned = new Set<string>();
    let characters = 0;
    for await (const page of this.#store.pages(null, calls)) {
      characters += JSON.stringify(page).length;
      for (const setting of page) {
        const stamp = stampOf(setting.tags);
        if (stamp !== null && marks(setting.tags, owner)) owned.add(stamp.environment);
        if (setting.label === noLabel) continue;
        const label = setting.label || noLabel;
        if (characters > charactersMax) labels.set(label, null);
        else if (labels.has(label)) labels.get(label)?.push(setting);
        else labels.set(label, [setting]);
      }
    }
    return owned;
  }
}
