/**
 * A container group in the JSON of Azure. It contains only the fields that are needed here. All others must survive a write, because a write replaces
 * the whole group.
 */
export interface ContainerGroup {
  readonly name?: string;
  readonly identity?: { readonly type?: string; readonly userAssignedIdentities?: Readonly<Record<string, unknown>> };
  readonly properties: {
    readonly provisioningState?: string;
    readonly instanceView?: { readonly state?: string };
    readonly restartPolicy?: string;
    readonly containers: readonly Container[];
    readonly initContainers?: readonly Container[] | null;
    readonly ipAddress?: { readonly fqdn?: string } | null;
    readonly imageRegistryCredentials?:
      | readonly {
          readonly server: string;
          readonly username?: string | null;
          readonly password?: string | null;
          readonly passwordReference?: string | null;
        }[]
      | null;
    readonly volumes?: readonly Volume[] | null;
    readonly diagnostics?: { readonly logAnalytics?: { readonly workspaceKey?: string | null } | null } | null;
    readonly extensions?: readonly { readonly name: string }[] | null;
  };
}

/** A container, or an init container. */
export interface Container {
  readonly name: string;
  readonly properties: {
    readonly image?: string;
    readonly command?: readonly string[] | null;
    readonly environmentVariables?: readonly EnvironmentVariable[] | null;
    readonly instanceView?: {
      readonly currentState?: { readonly state?: string; readonly startTime?: string; readonly exitCode?: number };
    };
  };
}

/** Azure returns neither `secureValue` nor an empty object in its place. */
export interface EnvironmentVariable {
  readonly name: string;
  readonly value?: string | null;
  readonly secureValue?: string | null;
  /** A secret in Key Vault. */
  readonly secureValueReference?: string | null;
}

interface Volume {
  readonly name: string;
  readonly azureFile?: { readonly storageAccountKey?: string | null; readonly storageAccountKeyReference?: string | null } | null;
  readonly secret?: object | null;
}

/**
 * Properties that only Azure sets. The types of the SDK lack the last three, but Azure returns them, and refuses a write with its own
 * timeout (Azure/terraform-provider-azapi#993).
 */
const ownProperties = [
  'provisioningState',
  'instanceView',
  'provisioningTimeoutInSeconds',
  'isCustomProvisioningTimeout',
  'isCreatedFromStandbyPool',
];

/** The group without the fields that only Azure sets. */
export function definitionOf(group: ContainerGroup): ContainerGroup {
  const { properties, identity, ...rest } = group;
  const { containers, initContainers, ipAddress, ...others } = properties;
  const { id: _id, name: _name, type: _type, systemData: _data, ...resource } = rest as Record<string, unknown>;
  return {
    ...resource,
    ...(identity == null ? {} : { identity: identityOf(identity) }),
    properties: {
      ...Object.fromEntries(Object.entries(others).filter(([name]) => !ownProperties.includes(name))),
      containers: containers.map(withoutView),
      ...(initContainers == null ? {} : { initContainers: initContainers.map(withoutView) }),
      ...(ipAddress == null ? {} : { ipAddress: withoutName(ipAddress) }),
    },
  };
}

/** The values that a write of this definition would lose, because Azure does not return them. The entries are phrases for people. */
export function hiddenIn({ properties }: ContainerGroup): readonly string[] {
  const { containers, initContainers, imageRegistryCredentials, volumes, diagnostics, extensions } = properties;
  const variables = [...containers, ...(initContainers ?? [])].flatMap(
    ({ name: container, properties: { environmentVariables } }) =>
      (environmentVariables ?? []).filter(isHidden).map(({ name }) => `the variable ${name} of the container ${container}`),
  );
  const registries = (imageRegistryCredentials ?? [])
    .filter(({ username, password, passwordReference }) => Boolean(username) && !password && !passwordReference)
    .map(({ server }) => `the password of the registry ${server}`);
  const files = (volumes ?? []).filter(isVolumeHidden).map(({ name }) => `the secret of the volume ${name}`);
  const logs = diagnostics?.logAnalytics != null && !diagnostics.logAnalytics.workspaceKey ? ['the key of Log Analytics'] : [];
  const settings = (extensions ?? []).map(({ name }) => `the settings of the extension ${name}`);
  return [...variables, ...registries, ...files, ...logs, ...settings];
}

/** The variables of a container. Null: Azure does not return the value. */
export function variablesOf({ properties }: Container): ReadonlyMap<string, string | null> {
  return new Map((properties.environmentVariables ?? []).map(({ name, value }) => [name, value ?? null]));
}

/** Whether a write of this entry would lose the value. */
export function isHidden({ value, secureValue, secureValueReference }: EnvironmentVariable): boolean {
  return value == null && secureValue == null && !secureValueReference;
}

function isVolumeHidden({ azureFile, secret }: Volume): boolean {
  if (secret != null) return true;
  return azureFile != null && !azureFile.storageAccountKey && !azureFile.storageAccountKeyReference;
}

function withoutView({ name, properties: { instanceView: _view, ...properties } }: Container): Container {
  return { name, properties };
}

function withoutName({ fqdn: _fqdn, ...address }: NonNullable<ContainerGroup['properties']['ipAddress']>) {
  return address;
}

/** The IDs of the identities belong to Azure. */
function identityOf({
  type,
  userAssignedIdentities,
}: NonNullable<ContainerGroup['identity']>): NonNullable<ContainerGroup['identity']> {
  const assigned = Object.keys(userAssignedIdentities ?? {}).map((id) => [id, {}] as const);
  return {
    ...(type === undefined ? {} : { type }),
    ...(assigned.length === 0 ? {} : { userAssignedIdentities: Object.fromEntries(assigned) }),
  };
}
