import { bundlesKey, sharedMessagesKey, spansRegionsKey, type WatchRequest, type WatchSetRequest } from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod, GrpcStreamCall } from '@nestjs/microservices';

import { OPTIONS, type OptionValues } from '../../../base/options/table.ts';
import { STOPPING } from '../../../base/providers.ts';
import type { CallContext } from '../../../calls/admission/call-context.ts';
import type { OpenStream } from '../../../calls/call-path.ts';
import { Reads } from '../../../calls/reads/reads.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { AccessControl } from '../../../calls/rights/access-control.ts';
import type { Inbox } from '../../../calls/transport-calls.ts';
import { MEMBER, type Member } from '../../../member/member.ts';
import { Dispatcher } from './dispatcher.ts';
import { ListedRequests } from './listed-requests.ts';
import { SLOT_LOGS, type SlotLogs } from './spanning/slot-logs.ts';
import { WatchStream } from './watch-stream.ts';

/** `Watch` and `WatchSet` of the gRPC service `envcli.v1.Environments`. */
@Controller()
export class WatchController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Dispatcher) private readonly dispatcher: Dispatcher,
    @Inject(AccessControl) private readonly access: AccessControl,
    @Inject(OPTIONS) private readonly options: OptionValues,
    @Inject(STOPPING) private readonly stopping: AbortSignal,
    @Inject(SLOT_LOGS) private readonly logs: SlotLogs | null,
  ) {}

  @GrpcMethod('envcli.v1.Environments', 'WatchSet')
  watchSet({ requests }: WatchSetRequest, context: CallContext, stream: OpenStream): AsyncIterable<Encoded> {
    return this.watch(new ListedRequests(requests, context), stream);
  }

  @GrpcStreamCall('envcli.v1.Environments', 'Watch')
  watch(inbox: Inbox<WatchRequest>, { admit, statusOf, metadata }: OpenStream): AsyncIterable<Encoded> {
    const { member, reads, dispatcher, access } = this;
    return new WatchStream(inbox, {
      member,
      reads,
      dispatcher,
      access,
      admit,
      statusOf,
      progressIntervalMs: this.options['server.watch_progress_interval'],
      sharesMessages: metadata.get(sharedMessagesKey).length > 0,
      acceptsBundles: metadata.get(bundlesKey).length > 0,
      draining: this.stopping,
      ...(this.logs && { logs: this.logs, offersSpan: metadata.get(spansRegionsKey).length > 0 }),
    }).messages();
  }
}
