export { isGivenUp, lostRegionsOf, lostSlotsOf } from './admin/lost-slots.ts';
export { addRegion, rejoin, removeRegion } from './admin/membership.ts';
export { mayHaveBeenForced, moveHome, outsideError, takeHome, takeSlots } from './admin/moves.ts';
export { activeFederation, findPlacement, type Operation, regionNamed, requirePlacement, scopeWords } from './admin/operation.ts';
export { adoptPlacement, catchUp, type PlacementRequest, removePlacement, setPlacement } from './admin/placements.ts';
export { awaitProtectedCopies } from './admin/protected-copies.ts';
export { runGossip } from './gossip.ts';
export { LocalRegion } from './local-region.ts';
export { type HoldingReport, siteProblemLengthMax, type SiteRisk } from './messages.ts';
export type {
  Destination,
  Freshness,
  Propose,
  Received,
  RegionClock,
  RegionEvent,
  RegionHandler,
  RegionKeys,
  RegionMember,
  RegionNetwork,
  RegionPorts,
} from './ports.ts';
export { memberFailed } from './ports.ts';
export { type Heartbeats, silentAfterMs } from './receiver/heartbeats.ts';
export { ReplicationManager } from './receiver/replication-manager.ts';
export { destinationOf, envelopeOf, exchange, requestOf } from './region-calls.ts';
export { orError, RegionError, type RegionErrorCode, regionErrorCodes } from './region-error.ts';
export { admitRegion } from './source/admission.ts';
export { regionHandlers } from './source/handlers.ts';
export { type RegionState, regionStateOf } from './source/region-state.ts';
export { type Survey, surveyRegions } from './survey.ts';
