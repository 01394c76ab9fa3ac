import type { TaggedObjectOptions } from './mirror-objects.ts';
import type { WorkloadOptions } from './mirror-workloads.ts';

/** The identity that a mirror uses for Azure. The cluster sets defaults for omitted options. */
export interface AzureIdentityOptions {
  /**
   * Defaults to `default`: the credentials in the configuration of the members, or else the default chain of the Azure SDK (environment, workload
   * identity, managed identity, developer tools).
   */
  readonly credential?: 'default' | 'environment' | 'workload-identity' | 'managed-identity' | 'azure-cli';
  /** Defaults to the configuration of the member that handles the call. */
  readonly tenantId?: string;
  /** The client ID of a managed identity or workload identity, if the members have several. */
  readonly clientId?: string;
  /**
   * The subscription of apps and container groups, and of the account that the Azure CLI uses. Defaults to the configuration of the member that
   * handles the call.
   */
  readonly subscriptionId?: string;
}

/** Options of mirrors to all Azure stores. The cluster sets defaults for omitted options. */
export interface AzureOptions extends TaggedObjectOptions, AzureIdentityOptions {
  /** Prefix of all names. Defaults to none. */
  readonly prefix?: string;
}

/** Options of mirrors to Key Vault. */
export interface AzureKeyVaultOptions extends AzureOptions {
  /** The name of the vault, or its host outside the public Azure cloud. Defaults to the configuration of the member that handles the call. */
  readonly vault?: string;
  /**
   * Time after which a version of a secret expires, in milliseconds, from 1 to 3,650 days. The mirror renews it after two thirds. Defaults to
   * 0: none.
   */
  readonly validityMs?: number;
}

/** Options of mirrors to App Configuration. */
export interface AzureAppConfigurationOptions extends AzureOptions {
  /** The name of the store, or its host outside the public Azure cloud. */
  readonly store: string;
  /** Defaults to `refuse`. `reference` writes references to secrets in Key Vault. */
  readonly secrets?: 'refuse' | 'reference';
  /** The vault with the secrets. Defaults to the configuration of the member that handles the call. */
  readonly secretsVault?: string;
  /** The prefix of the mirror that writes the secrets. Defaults to none. */
  readonly secretsPrefix?: string;
  /** A key that the mirror writes after all others, so that readers can watch it. Defaults to none. */
  readonly sentinel?: string;
}

/** Options of mirrors to App Service apps, which include function apps. */
export interface AzureFunctionsOptions extends WorkloadOptions, AzureIdentityOptions {
  /** The resource group of the apps. */
  readonly resourceGroup: string;
  /** The deployment slot. Defaults to the production slot. */
  readonly slot?: string;
}

/** Options of mirrors to Azure Container Instances. */
export interface AzureContainerInstancesOptions extends WorkloadOptions, AzureIdentityOptions {
  /** The resource group of the container groups. */
  readonly resourceGroup: string;
  /** The container that gets the variables. Can be omitted if a container group has only one. */
  readonly container?: string;
  /** Whether the values are visible in the container group. Defaults to false: they are secure values. */
  readonly plainValues?: boolean;
}
