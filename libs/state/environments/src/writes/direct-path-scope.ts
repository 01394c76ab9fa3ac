// Everything that the direct path for writes knows (docs/decisions/0072-direct-writes.md).
//
// This file does not compile after an addition to a write or to the state of the cluster. Decide whether the addition can change the
// result or the rows of a write of one variable. If it can, let `SingleSetApplier` decline such writes, and add the case to its test.
// Only then add the name here.

import type {
  ClusterIdentity,
  EnvironmentHead,
  metaKeys,
  NetChange,
  StateProgress,
  TableName,
  Variable,
  WriteStamp,
} from '@env-cli/keyspace';

import type { StateCaches } from '../apply/state-caches.ts';
import type { bodyKinds } from '../commands/body-codec.ts';
import type { Command, SessionUse, WriteBody } from '../commands/command.ts';
import type { Operation, ValueFacts, VariableInput } from '../commands/operation.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import type { WriteSettings } from './write-settings.ts';

/** Compiles only if each of `Present` is in `Known`. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters
function knows<_Present extends Known, Known>(): void {}

// The command.
knows<
  keyof Command,
  'level' | 'group' | 'namespace' | 'principal' | 'authorisationRevision' | 'requestId' | 'session' | 'reason' | 'body'
>();
knows<keyof SessionUse, 'session' | 'sequence' | 'firstIncomplete'>();
knows<keyof WriteBody, 'kind' | 'conditions' | 'operations' | 'options'>();
knows<keyof (Operation & { readonly kind: 'set' }), 'kind' | 'environment' | 'createIfAbsent' | 'isDefinition' | 'variables'>();
knows<
  keyof VariableInput,
  'name' | 'value' | 'secret' | 'hash' | 'type' | 'comment' | 'facts' | 'references' | 'expireMs' | 'guess'
>();
knows<keyof ValueFacts, 'types' | 'unchangedSince' | 'isKept'>();

// The rows that a write changes. A new entry of `propertyRules` needs nothing here, because rows with properties are declined.
knows<keyof WriteStamp, 'revision' | 'timeMs' | 'principal' | 'reason' | 'version'>();
knows<
  keyof NetChange,
  'kind' | 'namespace' | 'name' | 'reason' | 'before' | 'after' | 'propertiesAfter' | 'row' | 'stamp' | 'contentBytes'
>();
knows<keyof NetChange['after'], 'head' | 'description' | 'labels' | 'variables'>();
knows<keyof EnvironmentHead, 'createRevision' | 'createTimeMs' | 'modifyRevision' | 'modifyTimeMs' | 'modifiedBy' | 'version'>();
knows<keyof Variable, 'name' | 'value' | 'secret' | 'hash' | 'type' | 'comment' | 'changedRevision' | 'details'>();

// The state of the cluster. A new level or kind of command can bring a rule or rows without a new name.
knows<(typeof bodyKinds)['length'], 52>();
knows<keyof WriteSettings, 'limits' | 'seals' | 'hashKey' | 'featureLevel' | 'federation' | 'policies' | 'missingChecks'>();
knows<
  keyof StateCaches,
  | 'sessions'
  | 'mirrors'
  | 'identity'
  | 'limits'
  | 'seals'
  | 'newestKeyId'
  | 'spaceLow'
  | 'grantEndsNextMs'
  | 'policies'
  | 'pinned'
  | 'missingChecks'
  | 'federation'
>();
knows<keyof ClusterIdentity, 'clusterId' | 'epoch' | 'featureLevel' | 'hashKey'>();
knows<
  TableName,
  | 'environments'
  | 'changes'
  | 'mirrors'
  | 'outbox'
  | 'deliveries'
  | 'sessions'
  | 'meta'
  | 'access'
  | 'conflicts'
  | 'shared'
  | 'links'
  | 'policies'
  | 'requests'
>();
knows<
  keyof typeof metaKeys,
  | 'progress'
  | 'hashes'
  | 'cluster'
  | 'members'
  | 'membership'
  | 'limits'
  | 'integrity'
  | 'keyring'
  | 'levelHold'
  | 'masterKey'
  | 'regions'
  | 'feeds'
  | 'redactions'
>();
knows<
  keyof StateProgress,
  | ('appliedIndex' | 'appliedTerm' | 'revision' | 'floor' | 'sweptRevision' | 'gaps' | 'peopleTimeMs' | 'clusterTimeMs')
  | ('sessionCount' | 'sessionSweepDueMs' | 'sessionSweepAfter' | 'mirrorIdLast' | 'mirrorsVersion')
  | ('stateBytes' | 'accessVersion' | 'accessFloor' | 'chainLow' | 'chainHigh')
>();
knows<
  keyof Limits,
  | ('environmentNameBytesMax' | 'environmentNameSegmentsMax' | 'variableNameBytesMax' | 'valueBytesMax' | 'commentBytesMax')
  | ('variablesMax' | 'environmentBytesMax' | 'principalBytesMax' | 'sessionResultsMax' | 'quotaBytes')
  // The following limits cannot refuse a write of one variable.
  | ('labelsMax' | 'descriptionBytesMax' | 'reasonBytesMax' | 'conditionsMax' | 'operationsMax' | 'writeBytesMax')
  | ('sessionsMax' | 'sessionTtlMs' | 'mirrorsMax' | 'mirrorOptionsMax' | 'mirrorBytesMax' | 'deliveryBytesMax')
>();
