import { readFileSync } from 'node:fs';

export const dashboardsFolder = 'deploy/chart/files/dashboards';

/** The parts of a panel of Grafana that the tests read. */
export interface PanelModel {
  readonly type: 'row' | 'stat' | 'timeseries';
  readonly title: string;
  readonly gridPos: Readonly<Record<'x' | 'y' | 'w' | 'h', number>>;
  readonly panels?: readonly PanelModel[];
  readonly targets: readonly { readonly expr: string; readonly legendFormat: string }[];
  readonly fieldConfig: {
    readonly defaults: {
      readonly unit: string;
      readonly noValue?: string;
      readonly thresholds?: { readonly steps: readonly { readonly color: string; readonly value: number | null }[] };
    };
  };
}

/** The panels of a dashboard, with all rows expanded. */
export function panelsOf(file: string): PanelModel[] {
  const { panels } = JSON.parse(readFileSync(`${dashboardsFolder}/${file}`, 'utf8')) as { panels: PanelModel[] };
  return panels.flatMap((panel) => panel.panels ?? [panel]);
}

/** A query as Grafana sends it for the cluster `main` outside Kubernetes. */
export function expanded(expr: string): string {
  return expr.replaceAll('$namespace', '').replaceAll('$store', 'main').replaceAll('$__rate_interval', '8s');
}
