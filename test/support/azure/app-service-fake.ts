/**
 * Our own fake of the apps of Azure App Service. It is written from the documentation of Microsoft and from the types of `@azure/arm-appservice` 19.
 * Nothing here was compared with a real app. The sources of its rules:
 *
 * - paths, fields and the list of settings as a POST: types and requests of `@azure/arm-appservice`
 * - a write replaces all settings: "Web Apps - Update Application Settings" in the REST reference
 * - a changed setting restarts the app, names have letters, digits, `.` and `_`: "Configure an App Service app"
 * - slots have their own settings, and `slotConfigNames` lists those that stay in a swap: "Set up staging environments"
 * - errors without the object `error`: Azure/azure-cli#12217
 * - the response of `siteStatus`: the recording test_webapp_status.yaml of Azure/azure-cli; its states: "Site Status" in the blog of App Service
 * - a read-only lock refuses POST: Azure/azure-sdk-for-java#24893
 *
 * No source says what `instances` returns after a crash, so its state does not depend on the program.
 */
import { EventEmitter, once } from 'node:events';

import { azureError, type FakeRequest, type FakeResource, type FakeResponse } from './fake-http.ts';

interface Slot {
  settings: Record<string, string>;
  state: 'Running' | 'Stopped';
  restarts: number;
}

/** One app with its slots. The production slot has an empty name. */
export class AppServiceFake implements FakeResource {
  readonly kind = 'Microsoft.Web/sites';
  readonly name: string;
  readonly #slots = new Map<string, Slot>();
  readonly #changes = new EventEmitter();
  /** The settings that stay in their slot during a swap. */
  slotConfigNames: readonly string[] = [];
  isLinux = true;
  hasReadOnlyLock = false;
  instanceState: 'READY' | 'STOPPED' | 'UNKNOWN' = 'UNKNOWN';
  /** The state in `siteStatus`. Null: it follows from {@link runsWith}. */
  startState: 'Starting' | 'Stopped' | 'Unknown' | null = null;
  /** Whether the program starts with these settings. */
  runsWith: (settings: Readonly<Record<string, string>>) => boolean = () => true;

  constructor(name: string, settings: Readonly<Record<string, string>>, slots: readonly string[] = []) {
    this.name = name;
    for (const slot of ['', ...slots]) this.#slots.set(slot, { settings: { ...settings }, state: 'Running', restarts: 0 });
  }

  get listed(): object {
    return { name: this.name, type: this.kind };
  }

  settings(slot = ''): Readonly<Record<string, string>> {
    return this.#slots.get(slot)!.settings;
  }

  restarts(slot = ''): number {
    return this.#slots.get(slot)!.restarts;
  }

  /** Changes settings as another program does: it reads them all and writes them all. */
  put(settings: Readonly<Record<string, string>>, slot = ''): void {
    this.#replace(this.#slots.get(slot)!, { ...this.settings(slot), ...settings });
  }

  /** Waits until a setting of the production slot has the given value. Undefined: until it is removed. */
  async written(name: string, value: string | undefined): Promise<void> {
    while (this.settings()[name] !== value) await once(this.#changes, 'change');
  }

  stop(): void {
    this.#slots.get('')!.state = 'Stopped';
  }

  /** `path` is the part after the name of the app. */
  handle({ method, body }: FakeRequest, path: string): FakeResponse {
    const [, slotName = '', action = ''] = /^(?:\/slots\/([^/]+))?(?:\/(.*))?$/.exec(path) ?? [];
    const slot = this.#slots.get(slotName);
    if (slot === undefined) return azureError(404, 'ResourceNotFound', `The Resource ${this.name}/${slotName} was not found.`);
    if (this.hasReadOnlyLock && method !== 'GET') return azureError(409, 'ScopeLocked', 'The scope is locked.');
    switch (`${method} ${action}`) {
      case 'GET ':
        return {
          status: 200,
          body: { name: this.name, properties: { state: slot.state, reserved: this.isLinux, siteConfig: null } },
        };
      case 'POST config/appsettings/list':
        return { status: 200, body: { name: 'appsettings', properties: slot.settings } };
      case 'PUT config/appsettings': {
        const { properties } = JSON.parse(body) as { properties: Record<string, string> };
        const invalid = Object.keys(properties).find((name) => !/^[A-Za-z0-9._]+$/.test(name));
        if (invalid !== undefined)
          return { status: 400, body: { Code: 'BadRequest', Message: `${invalid}=${properties[invalid]}` } };
        this.#replace(slot, properties);
        return { status: 200, body: { name: 'appsettings', properties } };
      }
      case 'GET siteStatus': {
        const runs = this.runsWith(slot.settings);
        const state = this.startState ?? (runs ? 'Started' : 'Stopped');
        const instance = { instanceId: 'a', state, lastError: runs ? '' : 'ContainerTimeout' };
        return { status: 200, body: { name: this.name, properties: [instance] } };
      }
      case 'GET instances': {
        const state = this.instanceState;
        const instances = slot.state === 'Stopped' ? [] : [{ name: 'a', properties: { state } }];
        return { status: 200, body: { value: instances } };
      }
      default:
        return azureError(405, 'MethodNotAllowed', `the fake does not allow ${method} ${action}`);
    }
  }

  #replace(slot: Slot, settings: Record<string, string>): void {
    slot.settings = settings;
    slot.restarts++;
    this.#changes.emit('change');
  }
}
