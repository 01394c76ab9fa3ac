import type { PanelModel } from './dashboard-model.ts';

/** A series of a range query: seconds since the start of the range, and values. */
export interface Line {
  readonly legend: string;
  readonly points: readonly (readonly [number, number])[];
}

/** Pixels for a unit of the grid. */
export const cell = { w: 54, h: 30 } as const;

const palette = ['#2271b2', '#e69f00', '#359b73', '#d55e00', '#9467bd', '#777777'];
const statColours: Readonly<Record<string, string>> = { green: '#2a8a4a', red: '#c62828' };

/** Draws a panel at its place. It resembles Grafana only in layout, units and data. */
export function panelSvg(panel: PanelModel, lines: readonly Line[], seconds: number): string {
  const { x, y, w, h } = panel.gridPos;
  const [width, height] = [w * cell.w - 6, h * cell.h - 6];
  const { unit, noValue = 'No data', thresholds } = panel.fieldConfig.defaults;
  const parts = [
    `<rect width="${width}" height="${height}" rx="3" fill="#fff" stroke="#d5d9de"/>`,
    text(10, 20, panel.title, 'font-size="13" font-weight="bold"'),
  ];
  if (lines.length === 0) parts.push(text(width / 2, height / 2, noValue, 'text-anchor="middle"'));
  else if (panel.type === 'stat') {
    const [, value] = lines[0]!.points.at(-1)!;
    const { color } = thresholds!.steps.findLast((step) => value >= (step.value ?? -Infinity))!;
    parts.push(
      text(width / 2, 64, shown(value, unit), `font-size="32" text-anchor="middle" fill="${statColours[color] ?? '#222'}"`),
    );
  } else parts.push(...graph(lines, unit, { width, height, seconds }));
  return `<g transform="translate(${x * cell.w + 3} ${y * cell.h + 3})">${parts.join('')}</g>`;
}

function* graph(lines: readonly Line[], unit: string, size: Record<'width' | 'height' | 'seconds', number>): Iterable<string> {
  const [left, right, top, bottom] = [70, size.width - 16, 36, size.height - 52];
  const highest = Math.max(...lines.flatMap(({ points }) => points.map(([, value]) => value))) || 1;
  const xOf = (second: number): number => Math.round(left + (second / size.seconds) * (right - left));
  const yOf = (value: number): number => Math.round(bottom - (value / highest) * (bottom - top));
  for (const share of [0, 0.5, 1]) {
    yield `<path d="M${left} ${yOf(share * highest)}H${right}" stroke="#e6e8eb"/>`;
    yield text(left - 6, yOf(share * highest) + 4, shown(share * highest, unit), 'text-anchor="end"');
    yield text(xOf(share * size.seconds), bottom + 14, `${share * size.seconds} s`, 'text-anchor="middle"');
  }
  for (const [at, { legend, points }] of lines.entries()) {
    const colour = palette[at % palette.length];
    const path = points.map(
      ([second, value], i) => `${points[i - 1]?.[0] === second - 1 ? 'L' : 'M'}${xOf(second)} ${yOf(value)}`,
    );
    yield `<path d="${path.join('')}" fill="none" stroke="${colour}" stroke-width="1.5"/>`;
    if (at < palette.length)
      yield text(10 + (at % 3) * 138, bottom + 31 + Math.floor(at / 3) * 14, legend.slice(0, 22), `fill="${colour}"`);
  }
}

function text(x: number, y: number, content: string, style: string): string {
  return `<text x="${x}" y="${y}" ${style}>${content.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</text>`;
}

function shown(value: number, unit: string): string {
  const scaled = (divisor: number, suffix: string): string => `${Number((value / divisor).toPrecision(3))}${suffix}`;
  if (unit === 'percentunit') return scaled(0.01, ' %');
  if (unit === 's') return value < 1 ? scaled(0.001, ' ms') : scaled(1, ' s');
  const perSecond = unit === 'Bps' || unit === 'ops' ? '/s' : '';
  if (unit !== 'bytes' && unit !== 'Bps') return value < 1e6 ? scaled(1, perSecond) : scaled(1e6, ` M${perSecond}`);
  return value < 2 ** 20 ? scaled(2 ** 10, ` KiB${perSecond}`) : scaled(2 ** 20, ` MiB${perSecond}`);
}
