import type { IncomingCall } from '../admission/call-context.ts';
import type { Caller, Gate } from '../admission/gate.ts';
import { recordedVia } from '../admission/via-region.ts';
import { isRefusal, reasonOf } from '../errors/error-reason.ts';
import type { Refused } from '../errors/refusal.ts';
import type { Audit, AuditedEvent } from './audit.ts';
import { callerIn } from './caller.ts';
import { requestedBy } from './recorded-calls.ts';

const unprovenCaller: Pick<Caller, 'principal' | 'proof' | 'forwardedBy'> = { principal: '', proof: '', forwardedBy: null };

/** Records the error of a call if the caller was refused. `request` is absent for streams. */
export function recordRefusal(
  { audit, gate }: { readonly audit: Audit; readonly gate: Gate },
  call: IncomingCall,
  error: unknown,
  request?: unknown,
): void {
  if (!isRefusal(error)) return;
  const caller = { ...callerOf(gate, call, error), path: call.getPath(), clientAddress: () => call.clientAddress() };
  const missing = missingRightOf(error);
  // Callers without an identity must not fill the log with different records.
  const object = request === undefined || missing.verb === 'authenticate' ? '' : requestedBy(caller.path, request);
  audit.record({ ...callerIn(caller), ...missing, object, outcome: 'refused', reason: reasonOf(error) });
}

function missingRightOf({ refusal }: Refused): Pick<AuditedEvent, 'verb' | 'namespace' | 'environments'> {
  if (refusal.code === 'grant-exceeds' || refusal.code === 'token-exceeds') return { verb: 'grant' };
  if (refusal.code === 'place-mirrored') return { verb: 'reveal' };
  if (refusal.code !== 'access-denied') return { verb: 'authenticate' };
  const { verb, namespace, environments } = refusal;
  return { verb, namespace, environments };
}

function callerOf(gate: Gate, call: IncomingCall, { refusal }: Refused): typeof unprovenCaller {
  if (refusal.code === 'principal-not-accepted')
    return { ...unprovenCaller, principal: recordedVia(refusal.principal, refusal.region) };
  try {
    return gate.callerOf(call);
  } catch {
    return unprovenCaller;
  }
}
