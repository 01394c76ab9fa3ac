export type { Billing, BillingRequest } from './billing.ts';
export { type Forecast, newForecast } from './forecast.ts';
export { type LiveStatus, pendingAfter, type ScanStatus } from './live-status.ts';
export type { RunProgress } from './run-progress.ts';
export { defaultOutboxLimits, type OutboxLimits } from './outbox-limits.ts';
export type { OutboxWorkerOptions } from './worker-options.ts';
export type { PlannedEnvironment, PlannedItem } from './planned-environment.ts';
export type {
  AttemptEvent,
  DeliveryReport,
  DeliverySnapshot,
  Drift,
  DueRow,
  EnvironmentContent,
  HeldRow,
  Host,
  ImportRequest,
  ImportResult,
  ImportSink,
  MirrorRecord,
  OutboxObserver,
  OutboxSource,
  ReportedContent,
  ReportSink,
} from './ports.ts';
export {
  type CallRate,
  type CloudProvider,
  contentHash,
  type ImportedVariable,
  type KeyedHash,
  type KeyWriteRate,
  type ObjectsRequest,
  type OpenProvider,
  type OtherDelivery,
  type PartiallyRendered,
  type PlainVariable,
  type ProviderContext,
  type ReadCalls,
  type RenderedKey,
  type StoredObject,
  type TargetLimits,
  TargetDenial,
  InvalidOption,
  TargetError,
  type WriteCalls,
} from './provider.ts';
export { NotDelivering, OutboxWorker, type UserContext, userOwner } from './outbox-worker.ts';
export type { ProbeRequest } from './probe/probe.ts';
export { isProbeEnvironment } from './probe/probe-object.ts';
export type { ProbeReport, ProbeStep } from './probe/probe-report.ts';
export { StopSignal } from './stop-signal.ts';
export { DeliveryAborted, isLostCall } from './target-calls.ts';
export { jsonString, withFields } from './stored-form.ts';
export { fieldTypesOf } from './field-types.ts';
export { omitsEnvironments } from './sole-environment.ts';
