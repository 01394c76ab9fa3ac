/** Metadata key of a watch stream: the client accepts messages for several watches (`WatchResponse.other_watch_ids`). */
export const sharedMessagesKey = 'env-cli-shared-messages';

/** Metadata key of a watch stream: the client accepts several messages in one (`WatchResponse.bundle`). */
export const bundlesKey = 'env-cli-bundles';

/** Maximum length of `WatchRequest.further_starts`. */
export const furtherStartsMax = 100;

/** Metadata key of a watch stream: the client can repeat a watch with `WatchStart.span_regions`. */
export const spansRegionsKey = 'env-cli-spans-regions';

/** Metadata key of a watch stream: the member may end it with {@link reconnectMessage} to spread its clients. */
export const reconnectsKey = 'env-cli-reconnects';

/** The message of that status, whose code is UNAVAILABLE. Clients compare it, so it must not change. */
export const reconnectMessage = 'the connection has reached its maximum age. Connect again';

/** In the metadata of NOT_HOME and in `ReadOptions.home`: all homes of a spread placement. */
export const anyHome = '*';

/** At this path, the HTTP port serves gRPC inside a WebSocket. */
export const webSocketPath = '/grpc';
