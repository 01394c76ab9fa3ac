import { randomUUID } from 'node:crypto';

import type { MirrorDefinition, MirrorLayout } from '@env-cli/mirroring';
import type { CloudProvider, ProviderContext } from '@env-cli/outbox';
import { StoreHarness } from '@env-cli/provider-common/testing';

import { openAwsTarget } from '../aws-provider.ts';
import { awsDefinition } from '../aws-target.ts';
import type { AwsSettings } from '../credentials.ts';
import type { AwsStore } from '../target-options.ts';
import { type AwsTestEndpoint, settingsOf } from './aws-stores.ts';

/** A cluster in memory and its outbox workers, with a target at AWS or an emulator. */
export class AwsHarness extends StoreHarness {
  readonly prefix: string;
  readonly #place: AwsTestEndpoint;
  readonly #settings: AwsSettings;

  constructor(place: AwsTestEndpoint, settings: AwsSettings = settingsOf(place)) {
    super((definition, context) => openAwsTarget(definition, context, settings));
    this.#place = place;
    this.#settings = settings;
    this.prefix = `env-cli-test/${randomUUID().slice(0, 8)}`;
  }

  /** Defines mirror 1. */
  defineStore(
    store: AwsStore,
    options: Readonly<Record<string, string>> = {},
    over: Partial<MirrorDefinition> & { readonly layout?: MirrorLayout } = {},
  ): void {
    this.define({ ...this.#definition(store, options, over.layout ?? 'per-variable'), ...over });
  }

  /** A provider without a worker. */
  provider(store: AwsStore, options: Readonly<Record<string, string>>, context: ProviderContext): CloudProvider {
    return openAwsTarget(this.#definition(store, options, 'per-variable'), context, this.#settings);
  }

  #definition(store: AwsStore, options: Readonly<Record<string, string>>, layout: MirrorLayout) {
    const { account, region } = this.#place;
    return awsDefinition(store, layout, { account, region, prefix: this.prefix, ...options });
  }
}
