import type { CertificateIdentity } from './certificate-identity.ts';

/** At this number, the member forgets the half with the oldest uses. */
export const clientCertificatesMax = 10_000;
/** Covers a weekly job. */
const rememberedMs = 7 * 86_400_000;
/** Programs renew certificates of up to a day by themselves. The two further hours are for a backdated start. */
const automaticLifetimeMsMax = 26 * 3_600_000;

export interface CertificateUse {
  readonly principal: string;
  readonly startMs: number;
  readonly endMs: number;
  /** The last time at which a connection with the certificate was open. */
  lastUseMs: number;
}

/** The certificates with which clients have connected. A job that runs for a second is rarely connected when an operator looks. */
export class ClientCertificates {
  #uses = new Map<string, CertificateUse>();
  #sinceMs: number;

  constructor(nowMs: number) {
    this.#sinceMs = nowMs;
  }

  /** Call it once for each connection, and keep `lastUseMs` of the result current. Null if no person renews the certificate. */
  note({ principal, memberId, startMs, endMs }: CertificateIdentity, nowMs: number): CertificateUse | null {
    if (principal === null || endMs === null || memberId !== null) return null;
    if (isRenewedAutomatically(principal, endMs - startMs)) return null;
    const key = `${endMs} ${principal}`;
    if (!this.#uses.has(key) && this.#uses.size >= clientCertificatesMax) this.#forgetHalf();
    const use = this.#uses.get(key) ?? { principal, startMs, endMs, lastUseMs: nowMs };
    use.lastUseMs = nowMs;
    this.#uses.set(key, use);
    return use;
  }

  /** `uses` is complete after `sinceMs`. */
  recent(nowMs: number): { readonly uses: readonly CertificateUse[]; readonly sinceMs: number } {
    const uses = [...this.#uses.values()].filter(({ lastUseMs }) => nowMs - lastUseMs <= rememberedMs);
    return { uses, sinceMs: Math.max(this.#sinceMs, nowMs - rememberedMs) };
  }

  #forgetHalf(): void {
    const newestFirst = [...this.#uses].toSorted(([, a], [, b]) => b.lastUseMs - a.lastUseMs);
    this.#sinceMs = newestFirst[clientCertificatesMax / 2]![1].lastUseMs;
    this.#uses = new Map(newestFirst.slice(0, clientCertificatesMax / 2));
  }
}

/** Whether a program renews a certificate, so that its end says nothing about its holder. */
export function isRenewedAutomatically(principal: string, lifetimeMs: number): boolean {
  return principal.startsWith('spiffe:') || lifetimeMs <= automaticLifetimeMsMax;
}
