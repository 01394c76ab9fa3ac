import { columnsOf, type Io } from './io.ts';
import type { Style } from './style.ts';
import { truncate, oneLine, width } from './text.ts';

export interface Column {
  readonly title: string;
  readonly align?: 'left' | 'right';
  /** The column is omitted if all of its cells are empty. */
  readonly optional?: boolean;
  /** Cells of the column wrap if the terminal is too narrow for all columns. */
  readonly wraps?: boolean;
}

/** The output of a table. Its width and colours depend on it. */
export interface TableOutput {
  readonly io: Io;
  readonly style: Style;
}

/** Spaces between two columns. */
const columnGap = 2;

/** Minimum width of a column. It is larger if a cell contains a longer coloured word, which cannot be split. */
const columnWidthMin = 8;

/** Formats a whole table. See {@link TableWriter}. */
export function formatTable(columns: readonly Column[], rows: readonly Cells[], output: TableOutput): string {
  return new TableWriter(columns, output).formatRows(rows);
}

/** One cell for each column. {@link cell} escapes foreign text, so colour codes in a cell come from this program. */
export type Cells = readonly string[];

/**
 * Formats a table without borders, in one or more parts. A column is never narrower in a later part than in an earlier one.
 */
export class TableWriter {
  readonly #columns: readonly Column[];
  readonly #style: Style;
  /** Width of the terminal. Null: the table may have any width. */
  readonly #lineWidth: number | null;
  readonly #widths: number[];
  /** Minimum width of each column. */
  readonly #widthsMin: number[];
  #visible: readonly number[] = [];

  constructor(columns: readonly Column[], { io: { stdout }, style }: TableOutput) {
    this.#columns = columns;
    this.#style = style;
    this.#lineWidth = columnsOf(stdout);
    this.#widths = columns.map(() => 0);
    this.#widthsMin = columns.map(({ title }) => Math.max(columnWidthMin, title.length));
  }

  /** Formats the next rows. The first part also contains the titles. */
  formatRows(rows: readonly Cells[]): string {
    const first = this.#visible.length === 0;
    this.#visible = this.#columns.flatMap((column, i) =>
      column.optional !== true || this.#visible.includes(i) || rows.some((row) => row[i] !== '') ? [i] : [],
    );
    const head = this.#columns.map(({ title }) => this.#style.bold(title));
    const lines = first ? [head, ...rows] : rows;
    for (const i of this.#visible) {
      this.#widths[i] = lines.reduce((widest, line) => Math.max(widest, width(line[i] ?? '')), this.#widths[i] ?? 0);
    }
    const widths = this.#fitWidths(lines);
    return lines.map((line) => this.#formatRow(line, widths)).join('');
  }

  /** Returns the width of each column. Columns that wrap become narrower until the table fits into the line. */
  #fitWidths(lines: readonly Cells[]): readonly number[] {
    const widths = [...this.#widths];
    if (this.#lineWidth === null) return widths;
    for (const i of this.#visible)
      this.#widthsMin[i] = lines.reduce((widthMin, line) => unbreakableWidth(line[i] ?? '', widthMin), this.#widthsMin[i]!);
    let over = this.#visible.reduce((sum, i) => sum + widths[i]! + columnGap, -columnGap) - this.#lineWidth;
    while (over > 0) {
      const wrapping = this.#visible.filter((i) => this.#columns[i]!.wraps === true && widths[i]! > this.#widthsMin[i]!);
      // The widest column becomes narrower first, by one space in each step.
      const [widest] = wrapping.toSorted((a, b) => widths[b]! - widths[a]!);
      if (widest === undefined) return widths;
      widths[widest]!--;
      over--;
    }
    return widths;
  }

  #formatRow(cells: Cells, widths: readonly number[]): string {
    const wrapped = this.#visible.map((i) => {
      const text = cells[i] ?? '';
      return this.#columns[i]!.wraps === true && width(text) > widths[i]! ? wrapCell(text, widths[i]!) : [text];
    });
    const height = Math.max(...wrapped.map((lines) => lines.length));
    let formatted = '';
    for (let line = 0; line < height; line++) {
      const padded = this.#visible.map((i, at) => this.#pad(wrapped[at]![line] ?? '', i, widths[i]!));
      formatted += `${padded.join(' '.repeat(columnGap)).trimEnd()}\n`;
    }
    return formatted;
  }

  #pad(text: string, column: number, columnWidth: number): string {
    const missing = ' '.repeat(Math.max(0, columnWidth - width(text)));
    return this.#columns[column]?.align === 'right' ? missing + text : text + missing;
  }
}

/** Returns the minimum width of a cell. A coloured cell is at least as wide as its longest word. */
function unbreakableWidth(text: string, widthMin: number): number {
  if (!text.includes('\u001B')) return widthMin;
  return text.split(' ').reduce((widest, word) => Math.max(widest, width(word)), widthMin);
}

/** Splits a cell into lines between words, and within a word only if it is longer than a line. */
function wrapCell(text: string, lineWidth: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ').flatMap((each) => splitWord(each, lineWidth))) {
    if (line !== '' && width(line) + 1 + width(word) > lineWidth) {
      lines.push(line);
      line = '';
    }
    line = line === '' ? word : `${line} ${word}`;
  }
  return [...lines, line];
}

/** Splits a word that is too long for a line. A coloured word is not split, because the second part would lose its colour. */
function splitWord(word: string, lineWidth: number): string[] {
  if (width(word) <= lineWidth || word.includes('\u001B')) return [word];
  const pieces: string[] = [];
  for (let rest = word; rest !== '';) {
    // A character that is wider than the line gets a line too.
    const piece = truncate(rest, lineWidth) || rest.slice(0, 2);
    pieces.push(piece);
    rest = rest.slice(piece.length);
  }
  return pieces;
}

/** Returns foreign text, such as a name or a comment, as a cell without control characters. */
export function cell(text: string | number): string {
  return oneLine(String(text));
}
