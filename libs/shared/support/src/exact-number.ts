/** Whether `Number` changes a number in JSON syntax by more than the rounding of a fraction. */
export function losesDigits(text: string): boolean {
  const size = Math.abs(Number(text));
  return (size === 0 || size > Number.MAX_SAFE_INTEGER) && significantDigits(text) !== significantDigits(String(size));
}

function significantDigits(text: string): string {
  return text.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '');
}
