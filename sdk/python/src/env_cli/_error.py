from collections.abc import Mapping


class EnvCliError(Exception):
    """The error of this package. It contains no secret.

    `reason` is stable, such as `ENVIRONMENT_NOT_FOUND`; docs/reference/errors.md lists all reasons.
    `status` is the HTTP status, or 0 without a response.
    """

    def __init__(self, reason: str, message: str, status: int = 0, metadata: Mapping[str, str] | None = None) -> None:
        super().__init__(reason, message)
        self.reason = reason
        self.message = message
        self.status = status
        self.metadata = metadata or {}

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"


def is_temporary(error: EnvCliError) -> bool:
    """Whether another attempt is safe and can succeed."""
    if error.reason == "TOKEN_UNAVAILABLE":
        return error.metadata.get("cause") == "outage"
    if is_of_gateway(error):
        return False
    return error.status in {408, 503} or error.reason in {"UNREACHABLE", "RIGHTS_CHANGED", "DEADLINE_EXCEEDED", "TOO_BUSY"}


def gateway_mistake(address: str, cause: str) -> EnvCliError:
    return EnvCliError("UNREACHABLE", f"{address}: {cause}", metadata={"cause": "proxy"})


def is_of_gateway(error: EnvCliError) -> bool:
    """Such an error lasts until an operator corrects a setting."""
    return error.reason == "UNREACHABLE" and error.metadata.get("cause") == "proxy"


def token_outage(message: str) -> EnvCliError:
    return EnvCliError("TOKEN_UNAVAILABLE", message, metadata={"cause": "outage"})


def no_response(address: str, cause: str, *, may_be_executed: bool) -> EnvCliError:
    if may_be_executed:
        advice = "The call may have been executed; read the state before you repeat it"
        return EnvCliError("OUTCOME_UNKNOWN", f"{address}: {cause}. {advice}", metadata={"problem": f"{address}: {cause}"})
    return EnvCliError("UNREACHABLE", f"{address}: {cause}")


def invalid(message: str) -> EnvCliError:
    return EnvCliError("INVALID_FIELD", message)
