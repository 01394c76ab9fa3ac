/**
 * Why an environment changes. Only `reseal`, which keeps all values, and the restore of a whole state have no cause.
 *
 * | cause | change |
 * |---|---|
 * | `write` | a client names the environment |
 * | `import` | a mirror imports drift from its target |
 * | `emergency` | an administrator or a listed person passes the protections |
 * | `request` | a change request has its approvals, and is due |
 * | `revert` | a temporary value ends |
 * | `dependent` | a write changes its source, and the caller can react to a refusal |
 * | `propagation` | its source has changed, and no caller can or wants to react to a refusal |
 * | `copy` | the home has made the change, or this region drops its copy |
 * | `merge` | another region has written to a shared environment, or the sharing ends |
 */
export type ChangeCause = WriteCause | DependentCause | 'copy' | 'merge';

/** The causes with a `WriteBody`. */
export type WriteCause = 'write' | 'import' | 'emergency' | 'request' | 'revert';

export type DependentCause = 'dependent' | 'propagation';
