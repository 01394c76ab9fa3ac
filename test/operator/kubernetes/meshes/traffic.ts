/** A model of kube-proxy and of the proxies of a mesh: where the requests for the Service `payments` can go. */

export interface PodState {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Whether it started with the variables of the trial. */
  readonly isNew: boolean;
  readonly isReady: boolean;
  readonly hasProbe: boolean;
  /** How long it serves after its deletion. */
  readonly drainSeconds: number;
  /** The Service under which Consul can register it, or null. */
  readonly consulService: string | null;
}

export interface Backend {
  readonly service: string;
  readonly percent: number;
}

/** The cluster at one revision. */
export interface Moment {
  readonly pods: readonly PodState[];
  /** The selectors by the name of their Service. */
  readonly services: ReadonlyMap<string, Readonly<Record<string, string>>>;
  readonly route: readonly Backend[];
  /** The number of waits so far. After a wait, no caller has a state from before its start. */
  readonly waitCount: number;
  readonly isPromoted: boolean;
}

/** The longest time until a caller learns of a change, as docs/platforms/meshes.md assumes it. */
export const propagationSeconds = 30;
export const withoutRoute: readonly Backend[] = [{ service: 'payments', percent: 100 }];

export interface Verdict {
  /** The highest share of the new environment before a promotion, in percent. */
  readonly newPercentMax: { withProxy: number; withoutProxy: number };
  /** The ways in which a request can fail. */
  readonly failures: readonly string[];
}

/** Routes and endpoints reach a caller separately, so it can combine any two of the states since the last wait. */
export function verdictOf(history: readonly Moment[], mesh: string): Verdict {
  const newPercentMax = { withProxy: 0, withoutProxy: 0 };
  const failures = new Set<string>();
  for (const [at, now] of history.entries()) {
    const known = history.slice(0, at + 1).filter(({ waitCount }) => waitCount === now.waitCount);
    const routes = new Map(known.map(({ route }) => [JSON.stringify(route), route]));
    const callers = [
      ['withoutProxy', withoutRoute] as const,
      ...[...routes.values()].map((route) => ['withProxy', route] as const),
    ];
    for (const [caller, route] of callers) {
      for (const view of known) {
        let newPercent = 0;
        for (const { service, percent } of route) {
          const pods = endpointsOf(view, service).filter(
            (pod) => mesh !== 'consul' || caller === 'withoutProxy' || pod.consulService === service,
          );
          const failure = failureOf(pods, now);
          if (failure !== null) failures.add(`${percent} % for ${service}: ${failure}`);
          if (pods.length > 0) newPercent += (percent * pods.filter(({ isNew }) => isNew).length) / pods.length;
        }
        if (!now.isPromoted) newPercentMax[caller] = Math.max(newPercentMax[caller], newPercent);
      }
    }
  }
  return { newPercentMax, failures: [...failures] };
}

export function endpointsOf({ pods, services }: Moment, service: string): PodState[] {
  const selector = services.get(service);
  if (selector === undefined) return [];
  return pods.filter(({ isReady, labels }) => isReady && Object.entries(selector).every(([key, value]) => labels[key] === value));
}

function failureOf(endpoints: readonly PodState[], now: Moment): string | null {
  if (endpoints.length === 0) return 'no pod';
  if (endpoints.some(({ hasProbe }) => !hasProbe)) return 'a pod may not listen yet';
  const hasEnded = (pod: PodState): boolean =>
    pod.drainSeconds < propagationSeconds && !now.pods.some(({ name }) => name === pod.name);
  return endpoints.some(hasEnded) ? 'a pod has ended' : null;
}
