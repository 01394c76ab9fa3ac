import type { Socket } from 'node:net';

/** Receives the user of a connection with each call. */
export type NoteCaller = (name: string, isProven: boolean) => void;

/** How a connection ends after its handshake. */
export interface ConnectionProtocol {
  /** Whether a call is running. */
  isBusy(): boolean;
  /** Makes the client connect again, as soon as that costs it no call. */
  renew(): void;
  /** Accepts no further call, and ends after the running ones. */
  close(): void;
}

/** Limits the connections of a listener together with those of other ports. */
export interface Admission {
  /** Receives each TCP connection before its handshake. */
  accept(socket: Socket, port: 'http'): void;
  attach(socket: Socket, protocol: ConnectionProtocol): NoteCaller;
}
