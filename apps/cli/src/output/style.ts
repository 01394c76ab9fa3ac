import pc from 'picocolors';

import type { Io, Sink } from './io.ts';

export type Color = 'auto' | 'always' | 'never';

/** Functions that colour text. Without colours they return the text unchanged. */
export type Style = ReturnType<typeof pc.createColors>;

/** With `auto`, colours are on if the sink is a terminal and NO_COLOR (https://no-color.org) is not set. */
export function styleFor(sink: Sink, io: Io, color: Color): Style {
  const isDisabled = (io.env['NO_COLOR'] ?? '') !== '' || io.env['TERM'] === 'dumb';
  return pc.createColors(color === 'always' || (color === 'auto' && sink.isTTY === true && !isDisabled));
}
