import type { VariableRule } from '@env-cli/environments';
import { decodeUtf8, losesDigits } from '@env-cli/support';

/** Longer values are not examined. */
const valueBytesMax = 2048;

/** The type `url` reads all text before the first colon as the scheme. */
const urlMistakes: readonly (readonly [RegExp, string])[] = [
  [
    /^(?!(?:tel|sms|geo|sips?):)[^:]+:(?:[^:/@]*@[\w.-]+:)?\d{1,5}(?:$|[/?#,;])/i,
    'looks like a host and a port without a scheme. Add one, such as https://',
  ],
  [/^[a-z]:(?:\\|\/(?!\/))/i, 'looks like a path of Windows. Write it with file:///'],
  [/^(?:https?|wss?):(?!\/\/[^/:?#])/i, 'lacks // or the host after its scheme'],
];

/** Describes the probable mistake in a value that has its type, without the value. Writes must keep accepting these values. */
export function doubtOf({ type }: Pick<VariableRule, 'type'>, value: Uint8Array): string | null {
  if ((type !== 'url' && type !== 'number') || value.length > valueBytesMax) return null;
  const text = decodeUtf8(value);
  if (type === 'url') return urlMistakes.find(([form]) => form.test(text))?.[1] ?? null;
  return losesDigits(text) ? 'loses digits as a floating-point number. For an id, use the type string' : null;
}
