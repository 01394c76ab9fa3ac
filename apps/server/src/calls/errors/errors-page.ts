import { clientReasons, clusterReasons, httpReasons } from '@env-cli/wire';

const introduction = `# Errors of the API

<!-- Generated from libs/api/wire/src/reasons.ts by \`npm run docs\`. Changes here are overwritten. -->

A failed call ends with a gRPC status.
The message of the status says what was wrong, where it was wrong, and what to do next.
The details of the status (\`grpc-status-details-bin\`, \`google.rpc.Status\`) contain:

- \`ErrorInfo\` with the domain \`env-cli\`, a stable \`reason\` for programs, and facts in \`metadata\`
- \`BadRequest\` with the invalid field, if a field is invalid
- \`PreconditionFailure\` with the condition that is not met, if a condition caused the error
- \`RetryInfo\` with a delay, if another attempt can succeed

The status shows whether a write was executed:

- \`UNAVAILABLE\` with an \`ErrorInfo\` of the domain \`env-cli\`: the request was not executed. You can repeat every request, even a write without a session.
- \`UNAVAILABLE\` without an \`ErrorInfo\`: the connection broke. The outcome of a write is unknown.
- \`UNKNOWN\` with the reason \`OUTCOME_UNKNOWN\`: the outcome of the write is unknown. You can repeat it in its session with the same sequence number.
- \`RESOURCE_EXHAUSTED\` without details: the request is larger than 4 MiB, or the client sent too many pings to a proxy.
- \`DEADLINE_EXCEEDED\` without details: the client or the server ended the call. The outcome of a write is unknown.
`;

/** Returns docs/reference/errors.md. */
export function errorsPage(): string {
  return [
    introduction,
    '## Reasons that the cluster returns\n',
    'Each entry has the gRPC status, the meaning and the next step.\n',
    ...sectionsOf(clusterReasons),
    '## Reasons of the HTTP API\n',
    ...sectionsOf(httpReasons),
    '## Reasons of the TypeScript SDK\n',
    'The SDK creates these errors itself and selects the gRPC status that describes the error best.\n',
    ...sectionsOf(clientReasons),
  ].join('\n');
}

type Reasons = Readonly<Record<string, { readonly code: string; readonly meaning: string; readonly next: string }>>;

function sectionsOf(reasons: Reasons): string[] {
  return Object.entries(reasons)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([reason, { code, meaning, next }]) => `### ${reason}\n\n\`${code}\`. ${meaning}\n${linked(next)}\n`);
}

/** Turns the pages that a sentence names into links. */
function linked(text: string): string {
  return text.replaceAll(/docs\/([a-z/-]+\.md(?:#[a-z-]+)?)/g, '[$1](../$1)');
}
