from dataclasses import dataclass, replace
from typing import Literal

from ._error import EnvCliError
from ._response import Response
from ._values import Values

State = Literal["following", "away", "revoked", "deleted", "closed"]

# A member also rejects a good token of an issuer while it lacks a new signing key.
REJECTION_SECONDS_MAX = 300
# Twice the longest wait. A blocked callback, a name lookup or a paused process stops the requests without an error.
SILENCE_SECONDS_MAX = 60


@dataclass(frozen=True)
class Status:
    """How current the values of a `Live` are."""

    state: State
    """`revoked` and `deleted` last until values arrive again, also during an outage."""
    age_seconds: float
    """Time since the cluster confirmed the values. It is 0 while a member confirms them regularly."""
    address: str
    """The sender of the last confirmation."""
    problem: EnvCliError | None = None
    """The last error, or None while following."""
    frozen: bool = False
    """The same as `Values.frozen` of the last values."""


@dataclass(frozen=True)
class Snapshot:
    """The result of all responses so far."""

    status: Status
    values: Values
    etag: str
    confirmed_at: float
    rejected_at: float | None = None

    @classmethod
    def of(cls, response: Response, before: "Snapshot | None", now: float) -> "Snapshot":
        status = Status("following", response.number("Age"), response.address)
        if before is not None and response.status == 304:
            return cls(status, before.values, before.etag, now)
        return cls(status, response.values(), response.headers.get("ETag", ""), now)

    def failed(self, problem: EnvCliError, now: float, *, has_issued_token: bool) -> "Snapshot":
        state: State = "away" if self.status.state == "following" else self.status.state
        rejected_at = self.rejected_at
        match problem.reason:
            case "ENVIRONMENT_NOT_FOUND":
                state = "deleted"
            case "ACCESS_DENIED" | "IDENTITY_BLOCKED":
                state = "revoked"
            case "TOKEN_REJECTED":
                rejected_at = now if rejected_at is None else rejected_at
                if not has_issued_token or now - rejected_at >= REJECTION_SECONDS_MAX:
                    state = "revoked"
        return replace(self, status=replace(self.status, state=state, problem=problem), rejected_at=rejected_at)

    def status_at(self, now: float, *, is_closed: bool) -> Status:
        status = replace(self.status, state="closed" if is_closed else self.status.state, frozen=self.values.frozen)
        silence_seconds = now - self.confirmed_at
        if status.state == "following":
            if status.age_seconds > 0:
                cause = f"the agent at {status.address} gets no updates from the cluster. Check its log"
            elif silence_seconds >= SILENCE_SECONDS_MAX:
                cause = f"no request has ended for {SILENCE_SECONDS_MAX} s. Check that no callback blocks and threads can run"
            else:
                return status
            status = replace(status, state="away", problem=EnvCliError("UNREACHABLE", cause))
        return replace(status, age_seconds=status.age_seconds + silence_seconds)
