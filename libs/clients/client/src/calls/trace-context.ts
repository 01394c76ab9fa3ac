/** The keys under which version 1 of `@opentelemetry/api` shares its state between its copies in a process. */
const apiKey = Symbol.for('opentelemetry.js.api.1');
const spanKey = Symbol.for('OpenTelemetry Context Key SPAN');

interface ActiveSpan {
  spanContext(): { readonly traceId: string; readonly spanId: string; readonly traceFlags: number };
}

interface Globals {
  readonly [apiKey]?: { readonly context?: { active(): { getValue(key: symbol): ActiveSpan | undefined } } };
}

/** The `traceparent` of the active OpenTelemetry span. Empty if there is none, or if it is not sampled. */
export function activeTraceparent(): string {
  const span = (globalThis as Globals)[apiKey]?.context?.active().getValue(spanKey)?.spanContext();
  if (span === undefined || (span.traceFlags & 1) === 0) return '';
  const traceparent = `00-${span.traceId}-${span.spanId}-01`.toLowerCase();
  return /^00-[\da-f]{32}-[\da-f]{16}-01$/.test(traceparent) ? traceparent : '';
}
