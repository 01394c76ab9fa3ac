/** The peer address cannot be bound. */
export class PeerAddressUnavailable extends Error {
  override readonly name = 'PeerAddressUnavailable';

  constructor(address: string, cause: Error) {
    super(`cannot bind to the peer address ${address} (${cause.message}). Check that no other process uses it`, { cause });
  }
}
