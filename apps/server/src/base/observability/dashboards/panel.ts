import { metricNameOf, metricPrefix } from '../catalogue.ts';

/** Units of Grafana. */
export type Unit = 'short' | 'none' | 's' | 'bytes' | 'Bps' | 'ops' | 'percentunit' | 'currencyUSD';

export interface Panel {
  readonly type: 'stat' | 'timeseries';
  readonly title: string;
  readonly description: string;
  readonly unit: Unit;
  /** PromQL by legend. */
  readonly queries: Readonly<Record<string, string>>;
  /** The colours of a `stat`: below a value, and from it on. */
  readonly colours?: readonly [below: string, value: number, from: string];
  /** The text of a panel without series. */
  readonly empty?: string;
}

/** The legend of a member. `pod` is empty outside Kubernetes. */
export const member = '{{pod}} {{instance}}';

/** Selects a metric of the chosen cluster. Throws if neither the catalogue nor prom-client has it. */
export function series(name: string, ...matchers: readonly string[]): string {
  if (metricNameOf(name) === null && name !== 'process_cpu_seconds_total') throw new Error(`there is no metric ${name}`);
  return `${metricPrefix}${name}{${['namespace="$namespace"', 'store="$store"', ...matchers].join(', ')}}`;
}

export function rate(name: string, ...matchers: readonly string[]): string {
  return `rate(${series(name, ...matchers)}[$__rate_interval])`;
}

export function quantile(share: number, by: readonly string[], name: string, ...matchers: readonly string[]): string {
  return `histogram_quantile(${share}, sum by (${['le', ...by].join(', ')}) (${rate(`${name}_bucket`, ...matchers)}))`;
}

export function stat(title: string, description: string, unit: Unit, query: string, colours?: Panel['colours']): Panel {
  return { type: 'stat', title, description, unit, queries: { [title]: query }, ...(colours && { colours }) };
}

export function graph(title: string, description: string, unit: Unit, queries: Panel['queries']): Panel {
  return { type: 'timeseries', title, description, unit, queries };
}
