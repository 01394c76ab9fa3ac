import type { StampOwner } from '@env-cli/mirroring';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { CloudProvider, KeyedHash } from '../provider.ts';

/** Number of hexadecimal digits in the id of a probe. AWS would take six for the end of an ARN. */
const idDigits = 8;
const probeName = new RegExp(`probe-[0-9a-f]{${idDigits}}$`);

export interface ProbeContent {
  readonly bytes: Uint8Array;
  readonly attributes: string;
}

/** One key of an environment that does not exist in the cluster. */
export interface ProbeObject {
  readonly environment: string;
  readonly key: string;
  readonly variables: readonly string[];
  readonly first: ProbeContent;
  readonly second: ProbeContent;
}

/**
 * The owner in the stamps of probes. With another cluster id, mirrors of every version ignore them. The name of the mirror stays,
 * because policies at the target can depend on it, as on the name of a role session.
 */
export function probeOwnerOf({ clusterId, mirror }: StampOwner, hash: KeyedHash): StampOwner {
  return { clusterId: hash(encodeUtf8(`probes of ${clusterId}`)).slice(0, clusterId.length), mirror };
}

/** Whether a name has the form of a probe. Only the stamp proves that it is one. */
export function isProbeEnvironment(environment: string): boolean {
  return probeName.test(environment);
}

/** Chooses a probe that the target accepts, or returns why there is none. `random` is at least 0 and below 1. */
export function probeObjectOf(provider: CloudProvider, prefix: string, random: number): ProbeObject | string {
  const id = Math.floor(random * 16 ** idDigits)
    .toString(16)
    .padStart(idDigits, '0');
  const names = [
    [`${prefix}env-cli-probe-${id}`, 'PROBE'],
    // For a name template without the environment.
    [`${prefix}env-cli-probe-${id}`, `ENV_CLI_PROBE_${id.toUpperCase()}`],
    // For a target with short names.
    [`${prefix}probe-${id}`, 'P'],
  ] as const;
  let problem = '';
  for (const [environment, name] of names) {
    // A secret also needs the permissions for the encryption key of the target.
    for (const secret of [true, false]) {
      const first = renderProbe(provider, environment, { name, secret }, 'first-test-value');
      const second = renderProbe(provider, environment, { name, secret }, 'second-test-value');
      if (typeof first === 'string') problem = first;
      else if (typeof second === 'string') problem = second;
      else if (first.key.toLowerCase().includes(id)) return { environment, key: first.key, variables: [name], first, second };
      else problem = `the only name of the mirror is ${first.key}, which is for real data`;
    }
  }
  return problem;
}

function renderProbe(
  provider: CloudProvider,
  environment: string,
  variable: { readonly name: string; readonly secret: boolean },
  value: string,
): (ProbeContent & { readonly key: string }) | string {
  // Keys without the variable, such as a sentinel, would make programs reload.
  const { key, content } = provider
    .render(environment, [{ ...variable, value: encodeUtf8(value) }])
    .find(({ variables }) => variables.includes(variable.name))!;
  if (content.kind === 'refused') return `the target accepts no probe: ${content.refusals[0]?.reason ?? content.reason}`;
  if (!decodeUtf8(content.bytes).includes(value)) return 'the probe would refer to a secret that does not exist';
  return { key, bytes: content.bytes, attributes: content.attributes ?? '' };
}
