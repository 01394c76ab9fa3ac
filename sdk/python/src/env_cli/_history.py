import re

from ._error import EnvCliError
from ._response import Response

# The tag of a member begins with its cluster and its epoch, which rises with each restore. That of an agent does not.
HISTORY_PATTERN = re.compile(r'(?:W/)?"([0-9a-f]{32})\.([0-9]+)[.-]')

MESSAGE_BY_CAUSE = {
    "replaced-cluster": "the member has the state from before a restore. "
    "Stop it, and start the restored members. To keep its state instead, create a backup of it and restore that. "
    "If this program has followed a drill or another copy by mistake, restart it",
    "empty-cluster": "the values are from another cluster, and this one does not have them. "
    "Restore a backup of the first cluster, or create the environment in the new one",
    "lost-access": "the cluster was restored or replaced, and does not know the token or the grant of this client. "
    "Repeat its grants with 'env-cli access grant', and then replace a lost token by one from 'env-cli token create', "
    "or add its issuer again",
}


def history_outage(address: str, etag: str, result: Response | EnvCliError) -> EnvCliError | None:
    """Returns an error if another history than that of the values with `etag` explains the result of a read."""
    if not (known := HISTORY_PATTERN.match(etag)):
        return None
    cluster, epoch, reason = known[1], known[2], ""
    if isinstance(result, EnvCliError):
        # A member names only the parts that can explain its refusal.
        cluster, epoch, reason = result.metadata.get("cluster_id", cluster), result.metadata.get("epoch", epoch), result.reason
    elif found := HISTORY_PATTERN.match(result.headers.get("ETag", "")):
        cluster, epoch = found[1], found[2]
    is_missing, is_refused = reason == "ENVIRONMENT_NOT_FOUND", reason in ("TOKEN_REJECTED", "ACCESS_DENIED")
    is_replaced = cluster == known[1] and str(epoch).isdecimal() and int(epoch) < int(known[2])
    if is_replaced and (not reason or is_missing or is_refused):
        cause = "replaced-cluster"
    elif is_missing and cluster != known[1]:
        cause = "empty-cluster"
    elif is_refused and (cluster, epoch) != (known[1], known[2]):
        cause = "lost-access"
    else:
        return None
    return EnvCliError("UNREACHABLE", f"{address}: {MESSAGE_BY_CAUSE[cause]}", metadata={"cause": cause})


def history_cause(error: EnvCliError | None) -> str | None:
    """None unless `history_outage` has returned the error."""
    cause = error.metadata.get("cause") if error else None
    return cause if cause in MESSAGE_BY_CAUSE else None
