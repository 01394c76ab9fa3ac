import { labels } from '../names.ts';

export const locationMount = { name: 'env-cli-location', mountPath: '/etc/env-cli/location', readOnly: true } as const;

/** Files, unlike variables, receive labels that are set after the container has started. */
export const locationVolume = {
  name: locationMount.name,
  downwardAPI: {
    items: (['region', 'zone'] as const).map((path) => ({ path, fieldRef: { fieldPath: `metadata.labels['${labels[path]}']` } })),
  },
};

/** A member starts without its location after this time, so that it does not depend on the operator. */
const waitSecondsMax = 30;

/**
 * The lines of the start script that pass the labels of the pod to the member. Options of the Store have precedence.
 * `awaitsLabels`: the nodes have locations.
 */
export function locationScript(awaitsLabels: boolean, folder: string = locationMount.mountPath): string[] {
  const wait = `n=0; until [ -s ${folder}/region ] || [ -s ${folder}/zone ] || [ "$n" = ${waitSecondsMax} ]; do sleep 1; n=$((n + 1)); done`;
  return [
    ...(awaitsLabels ? [wait] : []),
    `export ENV_CLI_LOCATION_REGION="\${ENV_CLI_LOCATION_REGION-$(cat ${folder}/region)}"`,
    `export ENV_CLI_LOCATION_ZONE="\${ENV_CLI_LOCATION_ZONE-$(cat ${folder}/zone)}"`,
  ];
}
