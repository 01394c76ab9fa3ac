import type { ReadOptions } from '@env-cli/wire';

import type { ForwardedCall } from '../leader-calls.ts';
import type { ReadSelection } from '../requests/selection.ts';
import type { Encoded } from '../requests/service-definition.ts';
import type { Demands } from '../rights/demand.ts';
import type { ReadRequirements } from './read-requirements.ts';
import type { Snapshot } from './snapshot.ts';

/** A read that this member or the leader can serve. */
export interface ReadHandler extends ForwardedCall {
  readonly options: ReadOptions | undefined;
  /** The environments that the call reads. Absent if it reads none. Only a region calls it. */
  readonly select?: () => ReadSelection;
  /** Further rights for a response of the home, which the rules of this region do not filter. */
  readonly demandsAtHome?: Demands;
  /** Creates the response from one state. Runs on the API thread, so its work must be limited. It can use the tables only until it returns. */
  readonly respond: (snapshot: Snapshot, requirements: ReadRequirements) => Encoded | Promise<Encoded>;
}
