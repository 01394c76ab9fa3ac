import type { ChangeRequestsSubmitRequest, WriteRequest } from '@env-cli/wire';

import { invalid } from '../errors/refusal.ts';
import { namespaceOf } from '../requests/requested-names.ts';
import { type Demand, forOne } from './demand.ts';
import { demandsOfWrite, previewedWrite } from './environment-demands.ts';
import type { MirrorSelections } from './mirror-selections.ts';

const problemsByField = {
  session: ['session', 'Use submission_id for retries'],
  awaitMirrors: ['await_mirrors', 'Wait for the mirrors after the request has run'],
  home: ['home', 'Call the home region'],
  emergency: ['emergency', 'Send an emergency as a write'],
} as const;

/** Throws `Refused` if the write is missing, or has an option that a request cannot have. */
export function submittedWrite(request: ChangeRequestsSubmitRequest): WriteRequest {
  const write = previewedWrite(request);
  for (const [key, [field, next]] of Object.entries(problemsByField))
    if (![undefined, false].includes(write[key as keyof typeof problemsByField] as undefined))
      throw invalid(`write.${field}`, `is not allowed in a request. ${next}`);
  return write;
}

/** The author must be able to see the request. */
export function demandsOfSubmission(request: ChangeRequestsSubmitRequest, mirrors: MirrorSelections): readonly Demand[] {
  const write = submittedWrite(request);
  return [
    ...demandsOfWrite(write, mirrors),
    ...[...write.operations, ...write.conditions].map(({ environment }) => forOne('read', namespaceOf(write), environment)),
  ];
}
