/** The names of the gRPC status codes. The index of a name is its code. */
export const statusNames = [
  'OK',
  'CANCELLED',
  'UNKNOWN',
  'INVALID_ARGUMENT',
  'DEADLINE_EXCEEDED',
  'NOT_FOUND',
  'ALREADY_EXISTS',
  'PERMISSION_DENIED',
  'RESOURCE_EXHAUSTED',
  'FAILED_PRECONDITION',
  'ABORTED',
  'OUT_OF_RANGE',
  'UNIMPLEMENTED',
  'INTERNAL',
  'UNAVAILABLE',
  'DATA_LOSS',
  'UNAUTHENTICATED',
] as const;

export type StatusName = (typeof statusNames)[number];

/**
 * What the SDK does about an error, within the deadline of the call.
 *
 * - `never`: returns the error to its caller.
 * - `again`: sends the same call again. The cluster did not execute it.
 * - `elsewhere`: sends the same call to another member. The cluster did not execute it.
 * - `as-new-write`: sends a write again with a new sequence number. The session has stored the refusal under the old number.
 * - `same-session`: sends a write again in its session with the same sequence number, because it may have been executed. Repeats a read.
 * - `new-session`: opens a new session and sends the write again, if no earlier attempt can have been executed.
 * - `new-access-token`: gets another access token, and sends the same call again. The cluster did not execute it.
 * - `without-token`: drops the stored read token and sends the read again. A token that the caller passed is returned as an error.
 */
export type Remedy =
  'never' | 'again' | 'elsewhere' | 'as-new-write' | 'same-session' | 'new-session' | 'new-access-token' | 'without-token';

interface ReasonEntry {
  /** The gRPC status. For an error that the SDK itself raises: the status that describes it best. */
  readonly code: StatusName;
  readonly remedy: Remedy;
  /** What happened, in at most two sentences. */
  readonly meaning: string;
  /** What the user or the operator can do, in one sentence. */
  readonly next: string;
}

/** The reasons that the cluster returns in `google.rpc.ErrorInfo` with the domain `env-cli`. */
export const clusterReasons = {
  INVALID_FIELD: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'A field of the request breaks a rule. `BadRequest` names the field.',
    next: 'Correct the field that the message names.',
  },
  TOO_LARGE: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'The request exceeds a limit. The metadata contains the name of the limit, its value and the requested value.',
    next: 'Send less data, or split the request.',
  },
  ENVIRONMENT_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'The namespace has no environment with this name.',
    next: 'Check the name and the namespace, or create the environment.',
  },
  ENVIRONMENT_EXISTS: {
    code: 'ALREADY_EXISTS',
    remedy: 'never',
    meaning: 'An environment with this name already exists. The metadata contains the revision that last changed it.',
    next: 'Set its variables instead, or choose another name.',
  },
  CONDITION_FAILED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A condition of the write is not met. The metadata describes the current state.',
    next: 'Read the current state, and write again based on it.',
  },
  SECRET_MARK_CHANGED: {
    code: 'ABORTED',
    remedy: 'as-new-write',
    meaning: 'A variable became a secret, or stopped being one, while the write was in progress.',
    next: 'Send the write again with a new sequence number.',
  },
  SECRET_IN_PUBLIC_VARIABLE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A variable with a prefix such as `NEXT_PUBLIC_` or `VITE_` would hold a credential, or a template with a secret.',
    next: 'Use another name, or declare whether the variable is a secret.',
  },
  RESTORE_UNMARKS_SECRET: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning:
      'A variable has become a secret since the restored revision. Its earlier value was stored unencrypted, or it has been removed.',
    next: 'Roll back single variables, which keeps their marks.',
  },
  KEPT_VALUE_CHANGED: {
    code: 'ABORTED',
    remedy: 'as-new-write',
    meaning: 'A variable with `keep_value` changed while the write was in progress.',
    next: 'Send the write again with a new sequence number.',
  },
  LINK_NOT_GRANTED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning:
      'A source does not exist, or has no link grant that gives the variable to the dependent. The metadata `missing_grants` has a line `DEPENDENT SOURCE[:VARIABLE]` for each link grant that the write lacks.',
    next: 'Check the name, and ask an owner of the source for a link grant.',
  },
  REFERENCE_MISSING: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A template would refer to a variable that does not exist.',
    next: 'Set the variable, or change the reference.',
  },
  LINK_CYCLE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A variable would need itself, or an environment would be its own ancestor.',
    next: 'Remove one of the links.',
  },
  LINK_LIMIT: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A resolved environment would exceed a limit.',
    next: 'Use fewer links or shorter values.',
  },
  LINK_CROSSES_PLACEMENT: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A link would leave its placement, or would be in a shared one.',
    next: 'Keep the source and its dependents in one placement that has a home.',
  },
  SOURCE_IN_USE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The write would delete a source that has dependents.',
    next: 'Remove the links to the source first.',
  },
  TOO_MANY_DEPENDENTS: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The dependents of an atomic write do not fit into one revision.',
    next: 'Send the write without `atomic`, so that the leader resolves the other dependents afterwards.',
  },
  PROTECTED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The environment is protected, and changes only by an approved request.',
    next: 'Submit the write as a change request, or ask an administrator to add this client to --exempt of `env-cli protect`, and to create its token.',
  },
  SOURCE_UNPROTECTED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A protected environment would take values from a source that needs fewer approvals.',
    next: 'Protect the source with as many approvals, or remove the link.',
  },
  PROTECTION_INCOMPLETE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A new protection would cover a dependent whose source needs fewer approvals, or a move would end a protection.',
    next: 'Protect both in one call or remove the link; before a move, protect the new name.',
  },
  PROTECTION_NEEDS_TLS: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'Without TLS, the cluster cannot tell an approver from an author.',
    next: 'Use self-approval, or set up TLS.',
  },
  VALUE_TEMPORARY: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A new protection would cover a temporary value, which ends without an approval.',
    next: 'Wait for its end, set another value, or remove its expiry.',
  },
  NOT_PROTECTED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A change request has no time, and no protection applies to its environments.',
    next: 'Send it as a write, or give it a time.',
  },
  TOO_FEW_APPROVERS: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The change request could never get its approvals. An author that the protection does not list needs one more.',
    next: 'Ask an administrator to add you to --authors of `env-cli protect`, a program to --pipelines, or to add approvers.',
  },
  REQUEST_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'This cluster has no change request with this number that the caller may read.',
    next: 'List the requests with `env-cli request list --all` in the home region of their environments.',
  },
  REQUEST_CLOSED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The change request was applied, was closed or has failed.',
    next: 'For a further change, submit a new request.',
  },
  REQUEST_OUTDATED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The variables, the protections or the home of the change request have changed since it was submitted.',
    next: 'Close the request, and submit the change again.',
  },
  NOT_APPROVER: {
    code: 'PERMISSION_DENIED',
    remedy: 'never',
    meaning: 'The caller is the author of the change request, or no protection lists it as an approver.',
    next: 'Ask one of the approvers that `env-cli request show` lists.',
  },
  INHERITED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The write would delete an inherited variable, or change its properties.',
    next: 'Change the variable in its origin, or override it with a value.',
  },
  IMPORT_DERIVED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'An import from a store would replace an inherited variable or a template.',
    next: 'Change the source of the variable, override it with a value, or correct the value in the store.',
  },
  DEFINITION_REQUIRED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A `replace` without `definition` would turn inherited variables and templates into values.',
    next: 'Set single variables, or send the own definitions with `definition`.',
  },
  SCHEMA_VIOLATION: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The write would add a violation of a schema.',
    next: 'Correct the variables, or change the schema.',
  },
  CHECK_OUTDATED: {
    code: 'ABORTED',
    remedy: 'as-new-write',
    meaning: 'Sources or policies changed repeatedly while the member checked the request. It was not executed.',
    next: 'Send the request again.',
  },
  NOT_HOME: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The home of the environment is another region, and this one cannot forward the call. The metadata names the home.',
    next: 'Send the call to a member of the home region.',
  },
  REGION_UNREACHED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'Another region did not respond. The message says whether the call has changed anything.',
    next: 'Check `env-cli region status`, and try again.',
  },
  REGION_CERTIFICATE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The certificate of a region has the wrong CA, name or jurisdiction.',
    next: 'Create the certificates of all regions with `env-cli certs region` from one CA.',
  },
  REGION_UNAVAILABLE: {
    code: 'UNAVAILABLE',
    remedy: 'again',
    meaning: 'A region cannot serve the call now, for example during an election.',
    next: 'Try again, which is safe for changes of regions and placements.',
  },
  REGION_REJECTED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The called region does not count the calling one as a part of its federation, or cannot read its request.',
    next: 'Compare `env-cli region list` in both regions.',
  },
  REGION_REQUEST_INVALID: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'A name, prefix or setting of a region or placement is invalid, or exceeds a limit.',
    next: 'Correct the request as the message says.',
  },
  REGION_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'The federation has no region with this name.',
    next: 'List the regions with `env-cli region list`.',
  },
  PLACEMENT_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'The namespace has no placement with exactly this prefix.',
    next: 'List the placements with `env-cli placement list`.',
  },
  PLACEMENT_OVERLAP: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The prefix contains another placement, or is inside of one.',
    next: 'Choose another prefix, or change the other placement.',
  },
  PLACEMENT_NAMES_EXIST: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'Another region has environments of its own with the prefix of a placement.',
    next: 'Delete or rename them there, or use --force and then `env-cli placement adopt`.',
  },
  RESIDENCY: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The call would take a placement out of the jurisdictions that it must stay in.',
    next: 'Choose a region that has such a jurisdiction in `env-cli region list`.',
  },
  PLACEMENT_ELSEWHERE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The placement has another home than the request needs.',
    next: 'Run the command at the home, or move it with `env-cli placement move`.',
  },
  REGION_NOT_READY: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The state of a region or of a copy does not allow the call.',
    next: 'Check `env-cli region status`.',
  },
  CONFLICT_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'This region has no such conflict. A conflict is in the region that had the lost write.',
    next: 'List the conflicts with `env-cli conflicts list`.',
  },
  SEVERAL_HOMES: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The environments of one write belong to different regions. Nothing was written.',
    next: 'Send one write for each region.',
  },
  HOME_UNREACHED: {
    code: 'UNAVAILABLE',
    remedy: 'again',
    meaning:
      'The call needs the home region, which does not respond, or whose changes have not arrived. The request was not executed.',
    next: 'Check `env-cli region status`, or use eventual reads without a maximum lag, which need no other region.',
  },
  COPY_INCOMPLETE: {
    code: 'UNAVAILABLE',
    remedy: 'again',
    meaning: 'This region is filling or deleting its copy, so a name that it lacks can exist at the home.',
    next: 'Send the call to the home, or try again when `env-cli region status` shows a complete copy.',
  },
  PRINCIPAL_NOT_ACCEPTED: {
    code: 'PERMISSION_DENIED',
    remedy: 'never',
    meaning: 'The home region does not accept this caller from the region that forwarded the call.',
    next: 'Add the entry to that option on all members of the home, or send the call to the home.',
  },
  REGIONS_CHANGED: {
    code: 'ABORTED',
    remedy: 'never',
    meaning: 'The regions or placements changed during the call. The call changed nothing.',
    next: 'Check `env-cli region status`, and run the command again.',
  },
  COMPACTED: {
    code: 'OUT_OF_RANGE',
    remedy: 'never',
    meaning:
      'The revision was removed by compaction, or has a redacted value. The metadata contains the oldest revision that can be read.',
    next: 'Start at the oldest readable revision, or read the newest state.',
  },
  CHANNEL_EXISTS: {
    code: 'ALREADY_EXISTS',
    remedy: 'never',
    meaning: 'A channel with this name exists.',
    next: 'Choose another name, or replace the channel with `--replace`.',
  },
  CHANNEL_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'There is no channel with this name in the called region.',
    next: 'See `env-cli channel list`.',
  },
  CHANNEL_TEST_FAILED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The receiver of a channel has not accepted the test message. Nothing was stored.',
    next: 'Check the URL and the format, and that the server can reach the receiver.',
  },
  NOTHING_TO_REDACT: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The history has no earlier value that this environment has defined for the variable.',
    next: 'Check the names, and replace the present value first.',
  },
  REDACTION_BLOCKED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning:
      'An earlier value would stay readable or return: in a dependent, a conflict, a delayed copy or a shared placement, or after a temporary value.',
    next: 'Remove the obstacle that the metadata names.',
  },
  REVISION_IN_FUTURE: {
    code: 'OUT_OF_RANGE',
    remedy: 'never',
    meaning: 'The revision does not exist yet on the member that responded. The metadata contains its newest revision.',
    next: 'Request an existing revision, or pass the token of the response that named this revision.',
  },
  SESSION_UNKNOWN: {
    code: 'FAILED_PRECONDITION',
    remedy: 'new-session',
    meaning:
      'The session was never opened, was closed, or has expired. This attempt did not execute the write; an earlier attempt may have.',
    next: 'Read the current state, and send the write again in a new session if it is still needed.',
  },
  SEQUENCE_FORGOTTEN: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning:
      'The sequence number of the write is below `first_incomplete`, so its result is no longer stored. This attempt did not execute the write.',
    next: 'Read the current state, and send the write again with a new sequence number if it is still needed.',
  },
  SEQUENCE_REUSED: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning:
      'Another write of the session has the same sequence number. This write was not executed, and the result of the other write stays available.',
    next: 'Use a new sequence number for each write of a session.',
  },
  SESSION_FULL: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'again',
    meaning: 'The session stores the maximum number of results.',
    next: 'Raise `first_incomplete` to the lowest sequence number without a response.',
  },
  TOO_MANY_SESSIONS: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning: 'The cluster has the maximum number of sessions.',
    next: 'Close clients that are not needed, or wait until unused sessions expire.',
  },
  TOO_MANY_CLIENT_SESSIONS: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning:
      'The client has its maximum number of sessions, a tenth of the maximum of the cluster. A client is a principal or, without TLS, an address.',
    next: 'Close sessions that are not needed, or share one client in each program.',
  },
  EARLIER_VERSION: {
    code: 'UNIMPLEMENTED',
    remedy: 'never',
    meaning: 'The member that handles the call runs an earlier version, which does not have this call.',
    next: "Upgrade that member; if it is the leader, you can transfer leadership first: 'env-cli cluster transfer-leader'.",
  },
  FEATURE_LEVEL_TOO_LOW: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The request needs a higher feature level than the cluster has.',
    next: "Upgrade every member; the level then rises automatically, or at once with 'env-cli cluster level --raise'.",
  },
  MEMBERS_NOT_READY: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The feature level can rise only if every member is connected and runs a version that supports it.',
    next: 'Upgrade, start or remove the members that the message names.',
  },
  LEVEL_NEEDS_BACKUP: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The leader stores a backup before it raises the feature level, and each of its places has failed.',
    next: 'Repair a place for backups, or name another one in the options of the members.',
  },
  NOT_BOOTSTRAPPED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The cluster is not bootstrapped yet.',
    next: 'Start the initial members with --bootstrap.',
  },
  ALREADY_BOOTSTRAPPED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The cluster already exists.',
    next: 'Start the members without --bootstrap.',
  },
  MIRROR_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'The namespace has no mirror with this name.',
    next: "List the mirrors of the namespace: 'env-cli mirror list'.",
  },
  MIRROR_EXISTS: {
    code: 'ALREADY_EXISTS',
    remedy: 'never',
    meaning: 'A mirror with this name already exists, or is being deleted.',
    next: 'Update the mirror, wait until its deletion is complete, or choose another name.',
  },
  MIRROR_OVERLAPS: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'Another mirror writes to the same location. The two mirrors would overwrite each other.',
    next: 'Choose a target that does not overlap, or delete the other mirror first.',
  },
  TOO_MANY_MIRRORS: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning: 'The cluster has the maximum number of mirrors.',
    next: 'Delete a mirror, or extend the selector of another one.',
  },
  MIRROR_TARGET_FIXED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The target of a mirror cannot be changed, because no mirror would own the keys at the old target.',
    next: 'Delete the mirror and create another one.',
  },
  MIRROR_TARGET_UNREADABLE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The target of the mirror could not be read.',
    next: 'Fix the problem at the target that the message names.',
  },
  MIRROR_WORKER_AWAY: {
    code: 'UNAVAILABLE',
    remedy: 'again',
    meaning: 'The mirror worker of the leader is not running yet.',
    next: 'Try again.',
  },
  STORE_UNREADABLE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The cloud store could not be read.',
    next: 'Fix the problem at the store that the message names.',
  },
  STORED_ENVIRONMENT_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'The cloud store has no environment with this name at the given place.',
    next: "List the environments of the store: run 'env-cli cloud list' with the same place.",
  },
  STORED_ENVIRONMENT_UNFIT: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The cluster cannot store an object of the environment. Nothing was imported.',
    next: 'Rename or move the object in the store that the message names, or import with --skip-unfit.',
  },
  STORED_ENVIRONMENT_EXISTS: {
    code: 'ALREADY_EXISTS',
    remedy: 'never',
    meaning: 'The cloud store already has an environment with this name.',
    next: "Update the environment: 'env-cli cloud update'.",
  },
  STORED_ENVIRONMENT_CHANGED: {
    code: 'ABORTED',
    remedy: 'never',
    meaning: 'Another program has changed the environment in the cloud store. Nothing was changed.',
    next: 'Read the environment again, then repeat the change.',
  },
  STORED_ENVIRONMENT_OWNED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A mirror owns the environment in the cloud store. Nothing was changed.',
    next: 'Change the environment in the cluster, so that the mirror delivers the change.',
  },
  STORE_UNWRITTEN: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The cloud store did not accept all changes.',
    next: 'Fix the problem at the store that the message names, read the environment again, and repeat the change.',
  },
  IMPORT_OVERWRITES: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The import would replace values of the cluster. Nothing was imported.',
    next: 'Compare the values, then import again and allow it to overwrite them.',
  },
  TOO_MANY_BACKUPS: {
    code: 'UNAVAILABLE',
    remedy: 'elsewhere',
    meaning: 'The member sends the maximum number of backups. Each backup needs a second copy of the state on its disk.',
    next: 'Send the request to another member, or try again later.',
  },
  BACKUP_NO_ROOM: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning: 'The disk of the member has too little free space for the copy of the state that a backup needs.',
    next: 'Free disk space on the member, or use another member with --endpoint.',
  },
  BACKUP_FAILED: {
    code: 'UNAVAILABLE',
    remedy: 'elsewhere',
    meaning: 'The member could not copy its state for the backup.',
    next: 'Send the request to another member.',
  },
  NO_BACKUP_DESTINATION: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The leader has no directory and no object store for backups, or the cluster is a restore drill.',
    next: "Set backup.url or backup.directory on all members, or run 'env-cli backup FILE'.",
  },
  BACKUP_STALLED: {
    code: 'DEADLINE_EXCEEDED',
    remedy: 'never',
    meaning: 'The client stopped reading the backup, so the member removed the copy.',
    next: 'Start a new backup, and read it faster.',
  },
  STALE_TERM: {
    code: 'ABORTED',
    remedy: 'never',
    meaning: 'A former leader reported a delivery, and the report was ignored.',
    next: 'None, because the current leader delivers again.',
  },
  ENTRY_FULL: {
    code: 'UNAVAILABLE',
    remedy: 'again',
    meaning: 'The write did not fit into a log entry with other pending writes. It was not executed.',
    next: 'Send the write again.',
  },
  MALFORMED_MESSAGE: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'The request is not a valid message of its type.',
    next: 'Check that the client and the cluster use the same .proto files.',
  },
  UNKNOWN_FIELD: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'The request has a field that this version does not know. The request was not executed.',
    next: 'Upgrade the members, or omit the field.',
  },
  TOKEN_MALFORMED: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'The token was not issued by this API, or was changed.',
    next: 'Send the request without the token.',
  },
  TOKEN_FOREIGN: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'The token was issued by another cluster.',
    next: 'Check the addresses of the cluster, and send the request without the token.',
  },
  TOKEN_MISMATCH: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'The page token belongs to another method or to another request. Only `page_size` can change between pages.',
    next: 'Keep all other fields as in the first request, or start without the token.',
  },
  TOKEN_AHEAD: {
    code: 'OUT_OF_RANGE',
    remedy: 'without-token',
    meaning: 'The read token belongs to a later state than the leader has. The later state was lost.',
    next: 'Discard the token, and read again.',
  },
  EPOCH_CHANGED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'without-token',
    meaning: 'The cluster was restored after the token was issued, so the state of the token may be lost.',
    next: 'Discard the token, and read or list again.',
  },
  WATCH_ID_TAKEN: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'The stream has an active watch with this id.',
    next: 'Use a new id for each watch; if you use the SDK, report a bug.',
  },
  WATCH_ID_UNKNOWN: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'The stream has no watch with this id. It may have ended already.',
    next: 'Cancel only active watches; if you use the SDK, report a bug.',
  },
  TOO_MANY_WATCHES: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning: 'The stream has the maximum number of watches.',
    next: 'Open another stream, or watch a prefix instead of single environments.',
  },
  STATE_REPLACED: {
    code: 'ABORTED',
    remedy: 'again',
    meaning: 'The member was so far behind that a snapshot replaced its state.',
    next: 'Start the watch again with its resume token.',
  },
  CALL_ID_TAKEN: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning: 'A call with this id is still in progress on the pipeline. The stream ends.',
    next: 'Use a new id for each call; if you use the SDK, report a bug.',
  },
  REPLAYED_REFUSAL: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'An earlier attempt of this write was refused. `earlier` in the metadata contains the reason.',
    next: 'Read the current state, and send a new write if it is still needed.',
  },
  FORWARDED_TWICE: {
    code: 'UNAVAILABLE',
    remedy: 'again',
    meaning: 'The member that received the forwarded call is no longer the leader. The request was not executed.',
    next: 'Try again.',
  },
  FORWARD_UNPROVEN: {
    code: 'UNAUTHENTICATED',
    remedy: 'never',
    meaning: 'The request has the header `env-cli-forwarded-by`, but no member sent it.',
    next: 'Omit the header env-cli-forwarded-by: only members can send it.',
  },
  LEADER_UNREACHED: {
    code: 'UNAVAILABLE',
    remedy: 'elsewhere',
    meaning: 'The member could not forward the call to the leader. The request was not executed.',
    next: 'Try again, or use another member.',
  },
  CERTIFICATE_NAMELESS: {
    code: 'UNAUTHENTICATED',
    remedy: 'never',
    meaning:
      'The client certificate has no valid principal name, or its CA may not sign this name. Names consist of letters, digits and `._@+-`.',
    next: 'Use a certificate with the subject alternative name URI:env-cli://principal/NAME or a common name, from a CA that the members accept for clients (--client-ca).',
  },
  DATA_KEY_AWAY: {
    code: 'UNAVAILABLE',
    remedy: 'elsewhere',
    meaning: 'The member has not decrypted the data key of this secret yet.',
    next: 'Try again, or use another member; if the error persists, read the log of the member.',
  },
  KEYRING_CHANGED: {
    code: 'ABORTED',
    remedy: 'never',
    meaning: 'The keys were changed by another request at the same time.',
    next: "Check the keys ('env-cli cluster keys'), and try again if the change is still needed.",
  },
  KEY_HOLDER_REFUSED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The holders of the master key cannot be changed in this way. The message names the reason.',
    next: "Check the holders ('env-cli cluster keys') and `security.master_key_kms` of the member.",
  },
  KEY_SERVICES_MISSING: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'Some members can use none of the remaining key services or do not respond. After the change, they could not start.',
    next: 'Set `security.master_key_kms` on the members that the message names, and restart them; or force the change with --force.',
  },
  MASTER_KEY_MISSING: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'Some members do not have the new master key or do not respond. After the rotation, they could not start.',
    next: 'Copy the new master key to the members that the message names and restart them, or force the rotation with --force.',
  },
  MASTER_KEY_SAME: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The newest master key of the member is already in use.',
    next: 'Add the new master key as the last line of the key file on every member, restart members that read a copy of it (systemd), and try again.',
  },
  MASTER_KEY_UNUSABLE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The member cannot use its master key.',
    next: 'Fix the problem that the message names.',
  },
  NOTHING_SEALED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The cluster or the member has no keys for secrets.',
    next: 'Start the members with --master-key-file or --master-key-command (docs/security/encryption.md).',
  },
  SECRETS_LOCKED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The member has no master key, so it can neither read nor write secrets.',
    next: 'Start the member with --master-key-file or --master-key-command (docs/security/encryption.md), or use another member.',
  },
  PERSONAL_VALUES_REFUSED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The caller is no person, the environment is protected, or the personal values exceed a limit.',
    next: 'See docs/guide/personal-values.md.',
  },
  SERVER_SECRETS_NEED_KEY: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The member has no master key. Server secrets are never stored without encryption.',
    next: 'Start the members with --master-key-file or --master-key-command (docs/security/encryption.md).',
  },
  SERVER_SECRET_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'This region has no server secret with this name.',
    next: "List them: 'env-cli server-secret list'.",
  },
  SERVER_SECRET_IN_USE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: "Mirrors use the server secret. Without it, they need the members' own files, variables or identity.",
    next: 'Delete the mirrors first, or repeat the request with --force.',
  },
  AUDIT_UNAVAILABLE: {
    code: 'UNAVAILABLE',
    remedy: 'elsewhere',
    meaning: 'The member cannot write its audit log, so it reveals no secrets.',
    next: 'Use another member, and check the disk of this one (docs/security/audit.md).',
  },
  REVOCATION_LAG: {
    code: 'UNAVAILABLE',
    remedy: 'elsewhere',
    meaning:
      'The member has had no contact with the leader for longer than `security.revocation_lag_max`, so it reveals no secrets.',
    next: "Use another member, and check the connections of this one: 'env-cli cluster status'.",
  },
  NO_SEALING_KEY: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The member has no master key, so it has no public key and cannot open sealed values.',
    next: 'Start all members with a master key.',
  },
  SEALED_VALUE_INVALID: {
    code: 'INVALID_ARGUMENT',
    remedy: 'never',
    meaning:
      'A sealed value does not open. It is damaged, or was sealed for another cluster, namespace, environment or variable.',
    next: 'Seal the value again for this variable with `env-cli seal`.',
  },
  SECRET_BROKEN: {
    code: 'DATA_LOSS',
    remedy: 'never',
    meaning: 'The stored secret cannot be decrypted. Its bytes were changed on the disk, or copied from another variable.',
    next: 'Set the secret again, and check the disks of the members.',
  },
  SECRET_NOT_SEALED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The cluster encrypts its secrets, but this member runs with `--plain-secrets`.',
    next: 'Send the request to another member, and start this one with the master key.',
  },
  MEMBER_UNREACHED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The new member does not respond at its peer address, or another member uses this address.',
    next: 'First start the new member with --join and an empty data directory.',
  },
  MEMBER_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'The cluster has no member with this id.',
    next: "List the members: 'env-cli member list'.",
  },
  MEMBER_BEHIND: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The learner is too far behind to become a voter. As a voter, it could delay commits.',
    next: 'Wait until the member has caught up, and promote it again.',
  },
  QUORUM_NEEDED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'After the change, the voters that respond would not be a majority.',
    next: 'First start members that are stopped, or add a member.',
  },
  REDUNDANCY_NEEDED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'After the change, the cluster would no longer survive the loss of each zone or region.',
    next: "Replace a voter within its location, change two voters at once, or confirm with --force 'lose redundancy'.",
  },
  MEMBERS_CHANGING: {
    code: 'UNAVAILABLE',
    remedy: 'again',
    meaning: 'A membership change or a leadership transfer is in progress, or the leader is new.',
    next: 'Try again.',
  },
  MEMBER_ROLE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The request is not possible for a member with this role.',
    next: "See the roles of the members: 'env-cli member list'.",
  },
  LEAD_KEPT: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The member did not become the leader within an election timeout. The current leader stays the leader.',
    next: 'Check that the member runs and has applied recent log entries.',
  },
  MEMBER_NUMBER_USED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A member had this id, or a higher one, before. The metadata contains the next free id.',
    next: 'Start the new member with the next free id and an empty data directory.',
  },
  MEMBER_ADDRESS_USED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'Another member has this address.',
    next: 'Use another address for the new member, or remove the other member first.',
  },
  TOO_MANY_MEMBERS: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning: 'The cluster has the maximum number of members.',
    next: 'Remove a member first.',
  },
  NOSPACE: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning:
      'The state has reached its quota, or this caller has filled it up to its last tenth. Only requests that need no space are accepted.',
    next: "Compact the history ('env-cli cluster compact --older-than AGE'), delete data, or raise the quota ('env-cli cluster quota').",
  },
  TOO_MANY_DATA_KEYS: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning: 'The cluster has the maximum number of data keys. The newest key stays in use.',
    next: 'Rotate data keys less often.',
  },
  NO_LEADER: {
    code: 'UNAVAILABLE',
    remedy: 'elsewhere',
    meaning:
      'The cluster has no leader, the member cannot reach it, or the disk of the member hangs. The request was not executed.',
    next: "Try again; if the error persists, check that a majority of the members runs: 'env-cli cluster status'.",
  },
  TOO_BUSY: {
    code: 'UNAVAILABLE',
    remedy: 'again',
    meaning: 'Too many requests are queued. The request was not executed.',
    next: 'Try again with backoff.',
  },
  TOO_STALE: {
    code: 'UNAVAILABLE',
    remedy: 'elsewhere',
    meaning: 'The state of the member is older than the read allows, and the member knows no leader that could execute the read.',
    next: 'Try again, use another member, or allow more lag.',
  },
  STOPPING: {
    code: 'UNAVAILABLE',
    remedy: 'elsewhere',
    meaning: 'The member is stopping. The request was not executed.',
    next: 'Send the request to another member.',
  },
  TOO_MANY_PROOFS: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning:
      'The cluster has the maximum number of tokens, of tokens for one service, of issuers, of groups or of blocked identities.',
    next: "Delete tokens that are not used: 'env-cli token list'.",
  },
  IDENTITY_BLOCKED: {
    code: 'UNAUTHENTICATED',
    remedy: 'never',
    meaning: 'An administrator blocked the identity in the client certificate, or all certificates from before a certain time.',
    next: "Ask an administrator to run 'env-cli access unblock NAME', or for a new certificate if only earlier ones are blocked: 'env-cli certs user NAME --renew --start-now'.",
  },
  LOGIN_REFUSED: {
    code: 'UNAUTHENTICATED',
    remedy: 'never',
    meaning: 'A login link or a passkey gives no login. The metadata names the cause.',
    next: "Ask an administrator for a new login link: 'env-cli invite NAME'.",
  },
  NAME_HAS_GRANTS: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A new person would get the grants that the name already has, and its client certificates would end.',
    next: 'Choose another name, or add --claim if these grants are meant for this person.',
  },
  PERSON_EXISTS: {
    code: 'ALREADY_EXISTS',
    remedy: 'never',
    meaning: 'The invitation names a person who exists. Anyone who has its login link would get the rights of that person.',
    next: 'Choose another name, or add --yes if the login link is meant for this person.',
  },
  SINCE_REQUIRED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning:
      'A revocation ends the tokens, grants and logins of other people that a thief has made, and needs the time of the theft for that.',
    next: 'Add --since with the earliest time of the theft, such as --since 2d, and check the effects with --dry-run.',
  },
  IDENTITY_UNKNOWN: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'No person, grant or token has the name of the identity to remove. Upper and lower case count.',
    next: "Check the name, or lock the identity out with 'env-cli access block NAME'.",
  },
  GROUP_NOT_FOUND: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'The cluster has no group with this name.',
    next: "List the groups with 'env-cli group list', or create one with 'env-cli group add GROUP'.",
  },
  PERSON_UNKNOWN: {
    code: 'NOT_FOUND',
    remedy: 'never',
    meaning: 'A change of a group names a person who was not invited, or who was removed. Upper and lower case count.',
    next: "Check the name with 'env-cli people list', or invite the person with 'env-cli invite NAME'.",
  },
  GROUP_NAME_IN_USE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'Grants or protections already have the name of a new group, and would apply to its members.',
    next: 'Choose another name, or add --yes if they are meant for this group.',
  },
  PASSKEY_UNPROVEN: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning:
      "A new passkey needs a login that a passkey has just given. The first one needs an administrator's login link of the last 48 hours.",
    next: 'Log in with one of your passkeys and try again, or ask an administrator for a new login link.',
  },
  TOKEN_SHORTENED: {
    code: 'PERMISSION_DENIED',
    remedy: 'never',
    meaning: 'The token was kept for a while after a revocation or a removal. It cannot change the access rules.',
    next: "Give the program a new token: 'env-cli token create SERVICE'.",
  },
  LOGINS_UNAVAILABLE: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The options of the member allow no logins of people, or no passkeys.',
    next: 'Change the option that the message names (docs/operate/people.md).',
  },
  TOKEN_EXPIRED: {
    code: 'UNAUTHENTICATED',
    remedy: 'new-access-token',
    meaning: 'The access token of the call has ended. The request was not executed.',
    next: 'Get a new token: with `env-cli token create` for a service, with `env-cli login` for a person, or with the option `credentials` of the SDK.',
  },
  TOKEN_REJECTED: {
    code: 'UNAUTHENTICATED',
    remedy: 'new-access-token',
    meaning:
      'The access token does not prove an identity: the cluster does not know it, it was deleted, or it breaks a rule of its issuer.',
    next: "Log in again, replace a service token or a connection with 'env-cli token create', or check the token of an issuer with 'env-cli issuer test'.",
  },
  TOKEN_UNENCRYPTED: {
    code: 'UNAUTHENTICATED',
    remedy: 'never',
    meaning: 'The call has an access token, but the member has no TLS. Others on the network can read such a token.',
    next: 'Start the members with TLS and create a new token, or send the request without a token.',
  },
  ISSUER_KEYS_AWAY: {
    code: 'UNAVAILABLE',
    remedy: 'elsewhere',
    meaning: 'The member cannot verify the access token, because it has no keys of the issuer. The request was not executed.',
    next: 'Check that the members can reach the issuer, or store its keys in the cluster.',
  },
  OUTCOME_UNKNOWN: {
    code: 'UNKNOWN',
    remedy: 'same-session',
    meaning:
      'The write may have been executed. If you send it again in its session with the same sequence number, it is executed only once.',
    next: 'Without a session, read the current state before you write again.',
  },
  ACCESS_DENIED: {
    code: 'PERMISSION_DENIED',
    remedy: 'never',
    meaning:
      'The caller does not have the right that the request needs. The metadata names the caller, the right and the environments.',
    next: 'Ask an administrator for a grant.',
  },
  UNIDENTIFIED: {
    code: 'UNAUTHENTICATED',
    remedy: 'never',
    meaning: 'The call proves no identity that can have rights.',
    next: "Log in with 'env-cli login', or use an access token or, without a reverse proxy, the certificate of a user or a service.",
  },
  GRANT_EXCEEDS: {
    code: 'PERMISSION_DENIED',
    remedy: 'never',
    meaning: 'The caller would give a right that it does not have itself.',
    next: 'Grant a role or a scope within your own rights, or ask an administrator.',
  },
  TOKEN_EXCEEDS: {
    code: 'PERMISSION_DENIED',
    remedy: 'never',
    meaning: 'The service of a new token has a right that the caller does not have.',
    next: 'Ask a user with all rights of the service to create the token.',
  },
  PLACE_MIRRORED: {
    code: 'PERMISSION_DENIED',
    remedy: 'never',
    meaning: 'A place in a store contains data of a mirror, and the caller cannot reveal the secrets of all its environments.',
    next: 'Name a place outside of the target of this mirror, or ask an administrator.',
  },
  GRANT_EXTENDS_TOKEN: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'A grant to a service would give one of its tokens a right that the creator of the token does not have.',
    next: 'Delete the token and create a new one yourself, or set `extend_tokens` if you trust its creator with the right.',
  },
  ACCESS_CHANGED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The access rules changed after the version that the request names.',
    next: 'Read the rules again, and repeat the change for their newest version.',
  },
  ADMIN_BLOCKED: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'An identity cannot be blocked and an administrator at the same time.',
    next: 'Revoke the role admin of this identity, or unblock it.',
  },
  LAST_ADMIN: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning:
      'While access control is on, a person of the cluster or the name in a client certificate must have a permanent admin grant.',
    next: 'First invite a person with --admin, or grant the role admin to the name in a certificate, without an end.',
  },
  TOO_MANY_GRANTS: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning: 'The cluster has the maximum number of grants.',
    next: 'Revoke grants that are not used, or grant rights to a group.',
  },
  TOO_MANY_GIVEN: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning: 'The caller has given the maximum number of grants without the role admin.',
    next: 'Revoke grants that are not used, or ask an administrator.',
  },
  RIGHTS_CHANGED: {
    code: 'ABORTED',
    remedy: 'again',
    meaning: 'The rights of the caller changed while the call was in progress. Nothing was written.',
    next: 'Try again; for a watch, read the environments again, and watch from that read.',
  },
  DEADLINE_EXCEEDED: {
    code: 'DEADLINE_EXCEEDED',
    remedy: 'again',
    meaning: 'The deadline passed. The request was not executed.',
    next: 'Allow more time.',
  },
  INTERNAL: {
    code: 'INTERNAL',
    remedy: 'never',
    meaning: 'The member has a bug. Its log has an entry with the same time.',
    next: 'Read the log of the member, and report the bug.',
  },
} as const satisfies Record<string, ReasonEntry>;

/** The reasons that only the SDK raises. */
export const clientReasons = {
  OTHER: {
    code: 'UNKNOWN',
    remedy: 'never',
    meaning: 'A later version of the cluster, or a proxy, returned an error that the SDK does not know.',
    next: 'See the status code and the message.',
  },
  CONNECTION_LOST: {
    code: 'UNAVAILABLE',
    remedy: 'same-session',
    meaning: 'The connection to the member broke, and there was no time for another attempt.',
    next: 'Try again.',
  },
  UNREACHABLE: {
    code: 'UNAVAILABLE',
    remedy: 'never',
    meaning: 'The client could not connect to any member. The message states the cause for each address.',
    next: 'Check the addresses, and check that the members run.',
  },
  TOKEN_UNAVAILABLE: {
    code: 'UNAUTHENTICATED',
    remedy: 'never',
    meaning: 'The source in `credentials` returned no access token. The message states the cause.',
    next: 'Check the option `credentials`, and that its source works on this machine.',
  },
  CERTIFICATE_REFUSED: {
    code: 'UNAUTHENTICATED',
    remedy: 'never',
    meaning:
      'A member rejected the client certificate, or the client rejected the certificate of a member. The message states the cause for each address.',
    next: 'For the certificates of members and clients, see docs/security/encryption.md.',
  },
  CANCELLED: {
    code: 'CANCELLED',
    remedy: 'never',
    meaning: 'The caller cancelled the call. `outcomeUnknown` shows whether a write may have been executed.',
    next: 'None, because your program cancelled the call.',
  },
  CLIENT_CLOSED: { code: 'CANCELLED', remedy: 'never', meaning: 'The client was closed.', next: 'Connect again.' },
  CLIENT_OVERLOADED: {
    code: 'RESOURCE_EXHAUSTED',
    remedy: 'never',
    meaning: 'The client has the maximum number of queued calls: 262,144 calls or 128 MiB.',
    next: 'Wait for earlier calls before you start more.',
  },
  VARIABLES_INVALID: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The variables of a live environment do not match its schema. `details.violations` names them.',
    next: 'Correct the variables that the message names, or the schema.',
  },
  NOT_READY: {
    code: 'FAILED_PRECONDITION',
    remedy: 'never',
    meaning: 'The values of a live environment were requested before it was ready.',
    next: 'Wait for `ready` first.',
  },
  MALFORMED_ANSWER: {
    code: 'INTERNAL',
    remedy: 'never',
    meaning: 'The response does not match the API.',
    next: 'Check that the client and the cluster use the same .proto files.',
  },
} as const satisfies Record<string, ReasonEntry>;

/** The reasons that only the HTTP API returns. The SDK never meets them. */
export const httpReasons = {
  REQUEST_REFUSED: {
    code: 'PERMISSION_DENIED',
    meaning: 'The request can come from another site or from a program that was tricked into it.',
    next: 'Compare its headers with the guards in docs/programs/http.md.',
  },
  PROXY_MISCONFIGURED: {
    code: 'FAILED_PRECONDITION',
    meaning: 'The member cannot tell that the request was encrypted on its way, or a proxy does not pass WebSockets or gRPC.',
    next: 'Correct the proxy or the member as the message says (docs/operate/reverse-proxy.md).',
  },
  REQUEST_UNSUPPORTED: {
    code: 'UNIMPLEMENTED',
    meaning: 'The path does not take this HTTP method, content type, compression or kind of stream.',
    next: 'Use the form that the message names.',
  },
  REQUEST_TOO_LARGE: {
    code: 'RESOURCE_EXHAUSTED',
    meaning: 'The body has too many bytes, JSON values or levels. The request was not executed.',
    next: 'Send less data, or split the request.',
  },
  REQUEST_INCOMPLETE: {
    code: 'DEADLINE_EXCEEDED',
    meaning: 'The body did not arrive in time. The request was not executed.',
    next: 'Send the request again.',
  },
  PATH_NOT_FOUND: {
    code: 'NOT_FOUND',
    meaning: 'Nothing is served at the path.',
    next: 'Compare the path with docs/programs/http.md.',
  },
  VARIABLE_NOT_FOUND: {
    code: 'NOT_FOUND',
    meaning: 'The environment has no such variable, or the request omits secrets.',
    next: 'Check the parameters `variable` and `secrets`.',
  },
  FORMAT_UNFIT: {
    code: 'FAILED_PRECONDITION',
    meaning: 'The format cannot express a name or a value of the environment.',
    next: 'Use the format `json`.',
  },
  VERSION_UNAVAILABLE: {
    code: 'OUT_OF_RANGE',
    meaning: 'A client of Vault requested a version that does not exist, was compacted, or is too many changes ago.',
    next: 'Read the newest version, or find the state with `env-cli history`.',
  },
  LIST_TOO_LONG: {
    code: 'OUT_OF_RANGE',
    meaning: 'The folder has too many entries for a client of Vault, which cannot read pages.',
    next: 'List a smaller folder, or use `env-cli list`.',
  },
  LOGIN_FAILED: {
    code: 'UNAUTHENTICATED',
    meaning: 'A login of the console was refused or has ended.',
    next: 'Log in again.',
  },
  ISSUER_UNAVAILABLE: {
    code: 'UNAVAILABLE',
    meaning: 'The member got no usable response from the issuer of a login.',
    next: 'Try again later, and check that the members reach the issuer.',
  },
} as const satisfies Record<string, Omit<ReasonEntry, 'remedy'>>;

/** Every reason that an error can have. */
export const reasonTable = { ...clusterReasons, ...clientReasons } as const;

/** The reason of an error that the cluster returns. */
export type ClusterReason = keyof typeof clusterReasons;

/** The reason of an error. The set is closed, so that a program can branch on it. */
export type Reason = keyof typeof reasonTable;
