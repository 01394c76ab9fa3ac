import { median, summary } from './measurement.ts';
import { type BenchReport, ratiosOf, sideName } from './report.ts';
import { svgDocument, svgText } from './svg.ts';
import type { LineResult } from './turns.ts';

/** The colors of env-cli and of the other system. */
const colors = ['#1d4ed8', '#c2410c'] as const;
const smallText = 'font-size="11" fill="#374151"';

/** In pixels. */
const layout = {
  width: 800,
  margin: 20,
  barsLeft: 280,
  barWidthMax: 340,
  barHeight: 15,
  rowHeight: 46,
  titleHeight: 52,
} as const;

const sections = [
  {
    title: 'Environments of 50 secrets',
    method: 'Both with TLS, a token with rights, encryption and an audit log; single calls; secrets of 64 bytes',
    labels: {
      'P3 changes 128': 'Changes of one, 128 at a time',
      'P3 writes 128': 'Writes of all, 128 at a time',
      'P3 reads 128': 'Reads, 128 at a time',
      'P3 reads one': 'Reads, one at a time',
      'P4 spread': 'New connections, all members',
      'P4 leader': 'New connections, leader',
      'P5 export': 'Command line: export',
      'P5 run': 'Command line: run',
      'P5 env-cli-run': 'Starts with env-cli-run',
    },
  },
  {
    title: 'Default writes',
    method: 'Both without TLS; only env-cli encrypts values and sends several calls in one message',
    labels: { 'W3 SDK, encrypted': 'Writes of 256 bytes', 'W4 SDK, encrypted': 'Variables in writes of 100' },
  },
] as const;

/** Draws the rates of the headline lines beside those of the peers. Returns null if the report compares none of them. */
export function headlineChart({ lines, machine }: Pick<BenchReport, 'lines' | 'machine'>): string | null {
  const elements: string[] = [];
  let y = layout.margin / 2;
  for (const { title, method, labels } of sections) {
    const rows = Object.entries(labels).flatMap(([id, label]) =>
      lines.filter(({ run, rounds }) => run.id === id && rounds.peer.length > 0).map((line) => ({ line, label })),
    );
    if (rows.length === 0) continue;
    elements.push(
      svgText(
        layout.margin,
        y + 20,
        `${title}, against ${sideName('peer', rows[0]!.line.run)}`,
        'font-size="16" font-weight="bold" fill="#111827"',
      ),
      svgText(layout.margin, y + 38, method, smallText),
      ...rows.flatMap(({ line, label }, at) => rowElements(line, label, y + layout.titleHeight + at * layout.rowHeight)),
    );
    y += layout.titleHeight + rows.length * layout.rowHeight;
  }
  if (elements.length === 0) return null;
  const note = `Three members and their clients share ${machine.cores} cores. Rates and ratios are medians of the rounds. Each pair has its own scale.`;
  return svgDocument(layout.width, y + 28, [...elements, svgText(layout.margin, y + 12, note, smallText)]);
}

function rowElements(line: LineResult, label: string, top: number): string[] {
  const { width, margin, barsLeft, barWidthMax, barHeight } = layout;
  const bars = (['ours', 'peer'] as const).map((side) => ({
    name: sideName(side, line.run).split(' ')[0]!,
    rate: summary(line.rounds[side]).ratePerSecond,
  }));
  const highest = Math.max(...bars.map(({ rate }) => rate));
  const times = median(ratiosOf(line, 'peer', 'rate'));
  const ratio = `${times.toFixed(times < 1 ? 2 : 1)} ×`;
  return [
    svgText(margin, top + 21, label, 'font-size="13" fill="#111827"'),
    ...bars.flatMap(({ name, rate }, at) => {
      const [y, length] = [top + at * (barHeight + 2), (rate / highest) * barWidthMax];
      return [
        svgText(barsLeft - 6, y + 12, name, `font-size="11" fill="${colors[at]}" text-anchor="end"`),
        `<rect x="${barsLeft}" y="${y}" width="${length.toFixed(1)}" height="${barHeight}" fill="${colors[at]}"/>`,
        svgText(barsLeft + length + 6, y + 12, `${rate.toLocaleString('en-US', { maximumSignificantDigits: 3 })} / s`, smallText),
      ];
    }),
    svgText(width - margin, top + 23, ratio, `font-size="18" font-weight="bold" fill="${colors[0]}" text-anchor="end"`),
  ];
}
