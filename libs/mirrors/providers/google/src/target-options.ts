import {
  matching,
  objectOptions,
  plainValuesOption,
  type TagRules,
  tagsOption,
  type TargetOption,
  targetPrefixOption,
  workloadOptions,
} from '@env-cli/provider-common';

/** The names of regions, such as europe-west1. */
export const regionNames = /^[a-z]+(-[a-z]+)+\d{1,2}$/;

/** The locations of Secret Manager: regions, and the multi-regions. */
export const secretLocationNames = new RegExp(`${regionNames.source}|^(us|eu|ca|in)$`);

/** Maximum number of replica locations. Google has about 40 regions. */
const replicasMax = 50;

const project: TargetOption = {
  key: 'project',
  property: 'projectId',
  isConcealed: true,
  flag: '--project <id>',
  text: 'ID of the Google Cloud project',
  default: null,
  defaultText: '`project_id` of the configuration',
  // A number would name the same project as an ID, and the cluster could not see that two mirrors overlap.
  ...matching(
    /^([a-z0-9.-]{1,100}:)?[a-z][a-z0-9-]{4,28}[a-z0-9]$/,
    'the ID of a project, such as my-project-123, and not its number',
  ),
};

const serviceAccount: TargetOption = {
  key: 'service_account',
  property: 'serviceAccount',
  isConcealed: true,
  flag: '--service-account <email>',
  text: 'Google service account that the members impersonate',
  default: '',
  defaultText: 'none',
  canUpdate: true,
  ...matching(/^([a-z0-9-]{1,63}@[a-z0-9.-]{1,190})?$/, 'the email address of a service account'),
};

function locationOption(names: RegExp, allowed: string): TargetOption {
  return {
    key: 'location',
    property: 'location',
    flag: '--location <region>',
    text: 'Google Cloud region of regional secrets and parameters',
    default: '',
    defaultText: 'none: they are global',
    isValid: (value) => value === '' || names.test(value),
    allowed,
  };
}

const replicaLocations: TargetOption = {
  key: 'replica_locations',
  property: 'replicaLocations',
  flag: '--replica-locations <regions>',
  text: 'regions that store global secrets, separated by commas',
  default: '',
  defaultText: 'Google chooses them',
  canUpdate: true,
  isValid: (value) => {
    const regions = value === '' ? [] : value.split(',');
    return (
      regions.length <= replicasMax && new Set(regions).size === regions.length && regions.every((each) => regionNames.test(each))
    );
  },
  allowed: `at most ${replicasMax} different regions, separated by commas, such as europe-west1,europe-west4`,
};

/** An object has at most 64 labels (Secret.labels in resources.proto). */
export const labelRules: TagRules = {
  pair: /^[\p{Ll}\p{Lo}][\p{Ll}\p{Lo}\p{N}_-]{0,62}=[\p{Ll}\p{Lo}\p{N}_-]{0,63}$/u,
  characters: 'up to 63 lower-case letters, digits and _-',
  countMax: 40,
};

/** Options of all stores of Google Cloud. */
const common: readonly TargetOption[] = [
  {
    ...targetPrefixOption,
    defaultText: '`secret_manager_prefix` of the configuration, or `env-cli-` for Parameter Manager',
    ...matching(/^([A-Za-z0-9_-]{0,127}-)?$/, 'letters, digits, _ and - with a - at the end'),
  },
  ...objectOptions,
  tagsOption(labelRules),
  {
    key: 'kms_key',
    property: 'kmsKey',
    isConcealed: true,
    flag: '--kms-key <name>',
    text: 'full name of the Cloud KMS key that encrypts the values',
    default: '',
    defaultText: 'a key of Google',
    canUpdate: true,
    ...matching(
      /^(projects\/[^/\s]{1,128}\/locations\/[^/\s]{1,63}\/keyRings\/[\w-]{1,63}\/cryptoKeys\/[\w-]{1,63})?$/,
      'the name of a key, such as projects/my-project/locations/global/keyRings/ring/cryptoKeys/key',
    ),
  },
  serviceAccount,
  {
    key: 'keep_versions',
    property: 'keepVersions',
    flag: '--keep-versions <count>',
    text: 'versions of a secret or parameter that the mirror keeps for rollbacks; it removes older ones',
    default: '2',
    canUpdate: true,
    argument: 'integer',
    isValid: (value) => /^\d{1,3}$/.test(value) && Number(value) >= 1 && Number(value) <= 100,
    allowed: '1 to 100',
  },
];

/** The options of each store. A parameter always contains a whole environment. */
export const targetOptions = {
  'gcp-secret-manager': [
    project,
    locationOption(
      secretLocationNames,
      'the name of a region, such as europe-west1, or one of the multi-regions us, eu, ca and in',
    ),
    replicaLocations,
    ...common,
  ],
  'gcp-parameter-manager': [
    project,
    locationOption(regionNames, 'the name of a region, such as europe-west1'),
    ...common.filter(({ property }) => property !== 'layout'),
  ],
} as const;

/** A store of Google Cloud, as definitions name it. */
export type GoogleStore = keyof typeof targetOptions;

const region: TargetOption = {
  key: 'location',
  property: 'location',
  flag: '--location <region>',
  text: 'Google Cloud region of the services or functions',
  default: null,
  ...matching(regionNames, 'the name of a region, such as europe-west1'),
};

const container: TargetOption = {
  key: 'container',
  property: 'container',
  flag: '--container <name>',
  text: 'container that receives the variables, if a service has several',
  default: '',
  defaultText: 'the container that receives requests',
  ...matching(/^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)?$/, 'the name of a container'),
};

/** The options of each platform that runs workloads. */
export const workloadTargetOptions = {
  'gcp-cloud-run': [project, region, container, ...workloadOptions, plainValuesOption, serviceAccount],
  'gcp-functions': [project, region, ...workloadOptions, plainValuesOption, serviceAccount],
} as const;

/** A platform of Google Cloud that runs workloads, as definitions name it. */
export type GoogleWorkloads = keyof typeof workloadTargetOptions;

/** The options of Runtime Config, which has no regions, keys and versions. */
export const runtimeConfigOptions: readonly TargetOption[] = [
  project,
  {
    ...targetPrefixOption,
    defaultText: '`env-cli-`',
    ...matching(/^([A-Za-z][A-Za-z0-9-]{0,39}-)?$/, 'letters, digits and - with a - at the end'),
  },
  {
    key: 'name_template',
    property: 'nameTemplate',
    flag: '--name-template <template>',
    text: 'template for names',
    default: '',
    defaultText: '`{environment}`',
    ...matching(/^.{0,512}$/, 'at most 512 characters'),
  },
  serviceAccount,
];
