import { randomUUID } from 'node:crypto';

import { ParameterManagerClient } from '@google-cloud/parametermanager';
import { SecretManagerServiceClient } from '@google-cloud/secret-manager';
import type { MirrorLayout } from '@env-cli/mirroring';
import { externalChange, type StoreUnderTest } from '@env-cli/provider-common/testing';
import * as grpc from '@grpc/grpc-js';

import { jsonVariables } from '../../../../../../test/support/adoption-rules.ts';
import { noCredentials } from '../credentials.ts';
import { endpointVariable, type GoogleService } from '../endpoint.ts';
import { codeOf } from '../failure.ts';
import { openGoogleTarget } from '../google-provider.ts';
import type { GoogleSettings } from '../google-settings.ts';
import { googleDefinition, googleTargetOf } from '../google-target.ts';
import type { GoogleStore } from '../target-options.ts';

// Loads the SDKs before the tests. The test clock stops during calls, but not during loading.
await Promise.all([import('../secret-calls.ts'), import('../parameter-calls.ts')]);

/** The project that the tests use. */
export interface GoogleTestPlace {
  readonly project: string;
  /** Empty: global secrets. */
  readonly location: string;
  /** The port of a fake on this machine. Null: Google Cloud itself, with Application Default Credentials. */
  readonly port: number | null;
}

/** Google Cloud itself, if the environment names a project; otherwise null. */
export function realGoogle(): GoogleTestPlace | null {
  const project = process.env['ENV_CLI_TEST_GCP_PROJECT'] ?? '';
  return project === '' ? null : { project, location: '', port: null };
}

/** Settings that reach the fake alone: an emulator gets no credentials, and the SDK looks for none. */
export function settingsOf({ port }: GoogleTestPlace): GoogleSettings {
  if (port === null) return { credentialsFile: '', env: process.env };
  const endpoint = `http://127.0.0.1:${port}`;
  const variables = ['secretmanager', 'parametermanager'].map((service) => endpointVariable(service as GoogleService));
  return { credentialsFile: '', env: Object.fromEntries(variables.map((name) => [name, endpoint])) };
}

/** Delay between calls to Google Cloud itself, in milliseconds, because the test clock does not slow them down. */
const realSpacingMs = 120;

/** An object store, as another program uses it. */
interface RawStore {
  /** The readable values below the prefix, by the name of their object. */
  all(): Promise<Map<string, string>>;
  put(key: string, value: string): Promise<void>;
  close(): Promise<void>;
}

/** Secrets below a prefix of their own. */
export function secretsUnderTest(layout: MirrorLayout, place: GoogleTestPlace) {
  return storeUnderTest('gcp-secret-manager', layout, place, (prefix) => new RawSecrets(place, prefix));
}

/** Parameters below a prefix of their own. */
export function parametersUnderTest(place: GoogleTestPlace) {
  return storeUnderTest('gcp-parameter-manager', 'blob', place, (prefix) => new RawParameters(place, prefix));
}

function storeUnderTest<Raw extends RawStore>(
  store: GoogleStore,
  layout: MirrorLayout,
  place: GoogleTestPlace,
  rawBelow: (prefix: string) => Raw,
): StoreUnderTest & { readonly raw: Raw; readonly prefix: string } {
  const { project, location } = place;
  const prefix = `env-cli-test-${randomUUID().slice(0, 8)}-`;
  const values = { project, location, prefix };
  const definition = googleDefinition(store, layout, values);
  const { names } = googleTargetOf(definition);
  const raw = rawBelow(prefix);
  const contents = async (environments: readonly string[]) => {
    const found: Record<string, Record<string, string>> = {};
    const all = await raw.all();
    for (const environment of environments) {
      const start = names.key(environment, '');
      for (const [key, value] of all) {
        if (layout === 'blob' ? key !== start : !key.startsWith(start)) continue;
        const variables = layout === 'blob' ? jsonVariables(value) : { [key.slice(start.length)]: value };
        found[environment] = { ...found[environment], ...variables };
      }
    }
    return Object.fromEntries(Object.entries(found).filter(([, variables]) => Object.keys(variables).length > 0));
  };
  return {
    raw,
    prefix,
    definition,
    definitionWith: (more, otherLayout) => googleDefinition(store, otherLayout, { ...values, ...more }),
    acceptsEmptyValues: false,
    foldingTemplate: '{environment}--{variable:kebab}',
    writeCallsPerKey: 3,
    open: (mirror, context) => openGoogleTarget(mirror, context, settingsOf(place)),
    contents,
    changeExternally: externalChange({ layout, names, contents, put: (key, value) => raw.put(key, value) }),
    ...(place.port === null ? { beforeCall: () => new Promise<void>((go) => setTimeout(go, realSpacingMs)) } : {}),
    close: () => raw.close(),
  };
}

/** Secrets, as another program uses them. */
export class RawSecrets implements RawStore {
  readonly client: SecretManagerServiceClient;
  readonly parent: string;
  readonly #prefix: string;

  constructor({ project, location, port }: GoogleTestPlace, prefix: string) {
    const regional = location === '' ? {} : { apiEndpoint: `secretmanager.${location}.rep.googleapis.com` };
    const fake = {
      apiEndpoint: '127.0.0.1',
      port: port ?? 0,
      auth: noCredentials(),
      sslCreds: grpc.credentials.createInsecure(),
    };
    this.client = new SecretManagerServiceClient(port === null ? regional : fake);
    this.parent = `projects/${project}${location === '' ? '' : `/locations/${location}`}`;
    this.#prefix = prefix;
  }

  /** The readable values below the prefix. */
  async all(): Promise<Map<string, string>> {
    const found = new Map<string, string>();
    for (const key of await this.#keys()) {
      const value = await this.value(key);
      if (value !== null) found.set(key, value);
    }
    return found;
  }

  /** The newest value of a secret; null if it has none. */
  async value(key: string): Promise<string | null> {
    try {
      const [{ payload }] = await this.client.accessSecretVersion({ name: `${this.name(key)}/versions/latest` });
      return Buffer.from(payload?.data ?? '').toString();
    } catch (error) {
      if (codeOf(error) === null) throw error;
      return null;
    }
  }

  async put(key: string, value: string): Promise<void> {
    const version = { parent: this.name(key), payload: { data: Buffer.from(value) } };
    try {
      await this.client.addSecretVersion(version);
    } catch (error) {
      if (codeOf(error) !== grpc.status.NOT_FOUND) throw error;
      const isRegional = this.parent.includes('/locations/');
      const secret = isRegional ? {} : { replication: { automatic: {} } };
      await this.client.createSecret({ parent: this.parent, secretId: key, secret });
      await this.client.addSecretVersion(version);
    }
  }

  name(key: string): string {
    return `${this.parent}/secrets/${key}`;
  }

  async close(): Promise<void> {
    for (const key of await this.#keys()) await this.client.deleteSecret({ name: this.name(key) });
    await this.client.close();
  }

  async #keys(): Promise<string[]> {
    const [secrets] = await this.client.listSecrets({ parent: this.parent });
    return secrets.map(({ name }) => name!.slice(name!.lastIndexOf('/') + 1)).filter((key) => key.startsWith(this.#prefix));
  }
}

/** Parameters, as another program uses them: with the label of the live version, or else the newest version. */
export class RawParameters implements RawStore {
  readonly client: ParameterManagerClient;
  readonly parent: string;
  readonly #prefix: string;
  #count = 0;

  constructor({ project, location, port }: GoogleTestPlace, prefix: string) {
    const regional = location === '' ? {} : { apiEndpoint: `parametermanager.${location}.rep.googleapis.com` };
    const fake = {
      apiEndpoint: '127.0.0.1',
      port: port ?? 0,
      auth: noCredentials(),
      sslCreds: grpc.credentials.createInsecure(),
    };
    this.client = new ParameterManagerClient(port === null ? regional : fake);
    this.parent = `projects/${project}/locations/${location === '' ? 'global' : location}`;
    this.#prefix = prefix;
  }

  async all(): Promise<Map<string, string>> {
    const found = new Map<string, string>();
    for (const { key, live } of await this.#parameters()) {
      const versions = await this.versions(key);
      const id = live ?? versions.at(-1);
      if (id === undefined || !versions.includes(id)) continue;
      const [{ payload }] = await this.client.getParameterVersion({ name: `${this.name(key)}/versions/${id}` });
      if (payload?.data != null) found.set(key, Buffer.from(payload.data).toString());
    }
    return found;
  }

  /** The IDs of all versions, the oldest first. */
  async versions(key: string): Promise<string[]> {
    const [versions] = await this.client.listParameterVersions({ parent: this.name(key) });
    const sorted = versions.toSorted((a, b) => Number(a.createTime?.seconds) - Number(b.createTime?.seconds));
    return sorted.map(({ name }) => lastPartOf(name!));
  }

  async put(key: string, value: string, id = `manual-${randomUUID().slice(0, 8)}-${++this.#count}`): Promise<void> {
    const found = (await this.#parameters()).find((each) => each.key === key);
    if (found === undefined) {
      await this.client.createParameter({ parent: this.parent, parameterId: key, parameter: { format: 'JSON' } });
    }
    await this.client.createParameterVersion({
      parent: this.name(key),
      parameterVersionId: id,
      parameterVersion: { payload: { data: Buffer.from(value) } },
    });
    if (found?.live !== undefined) await this.label(key, { 'env-cli-live': id });
  }

  /** Adds labels to a parameter. */
  async label(key: string, labels: Readonly<Record<string, string>>): Promise<void> {
    const name = this.name(key);
    const [parameter] = await this.client.getParameter({ name });
    const changed = { name, labels: { ...parameter.labels, ...labels } };
    await this.client.updateParameter({ parameter: changed, updateMask: { paths: ['labels'] } });
  }

  name(key: string): string {
    return `${this.parent}/parameters/${key}`;
  }

  async close(): Promise<void> {
    for (const { key } of await this.#parameters()) {
      const name = this.name(key);
      for (const id of await this.versions(key)) await this.client.deleteParameterVersion({ name: `${name}/versions/${id}` });
      await this.client.deleteParameter({ name });
    }
    await this.client.close();
  }

  async #parameters(): Promise<{ readonly key: string; readonly live: string | undefined }[]> {
    const [parameters] = await this.client.listParameters({ parent: this.parent });
    const all = parameters.map(({ name, labels }) => ({ key: lastPartOf(name!), live: labels?.['env-cli-live'] }));
    return all.filter(({ key }) => key.startsWith(this.#prefix));
  }
}

function lastPartOf(name: string): string {
  return name.slice(name.lastIndexOf('/') + 1);
}
