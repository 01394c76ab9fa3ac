import json
import re
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import closing
from typing import Any
from urllib.parse import quote, urlencode

from ._config import Config, FilePath
from ._connection import Connection, Request
from ._connection_line import PREFIX, parse_line
from ._error import EnvCliError, invalid
from ._headers import extra_headers_of
from ._live import Live
from ._members import Members
from ._response import Response
from ._values import Values, warn_if_frozen
from ._write import Write, WriteResult, set_operation, unset_operation, write_of
from ._writer import Writer


class Client:
    """Calls the members of one cluster, or reads from an agent. It is safe for threads and forks, and needs no `close`.

    Absent options come from the variables in docs/programs/http-sdks.md. `timeout` limits a call with all attempts, in seconds.
    `connection` is a line of docs/programs/connections.md, and can also be the first argument.
    A function in `token` is called for each request, also from the threads of `live`.
    `headers` are for a gateway in front of the https:// addresses of members.
    `random_start` begins at a random address in place of the first one, so that many processes spread over the members.
    """

    def __init__(
        self,
        addresses: str | Sequence[str] = (),
        *,
        connection: str | None = None,
        agent: str | None = None,
        agent_password_file: FilePath | None = None,
        namespace: str | None = None,
        ca_file: FilePath | None = None,
        cert_file: FilePath | None = None,
        key_file: FilePath | None = None,
        token: str | Callable[[], str] | None = None,
        token_file: FilePath | None = None,
        headers: Mapping[str, str] | None = None,
        timeout: float = 10,
        random_start: bool = False,
    ) -> None:
        if isinstance(addresses, str) and PREFIX in addresses:
            connection, addresses = addresses, ()
        line = parse_line(connection, "the connection") if connection and not (addresses or agent) else None
        extra_headers = extra_headers_of(headers)
        # A traceback can show the variables of this frame.
        del connection, headers
        if isinstance(line, EnvCliError):
            raise line
        self._config = Config(
            line=line,
            addresses=addresses.split(",") if isinstance(addresses, str) else list(addresses),
            agent=agent,
            agent_password_file=agent_password_file,
            namespace=namespace,
            ca_file=ca_file,
            cert_file=cert_file,
            key_file=key_file,
            token=token,
            token_file=token_file,
            extra_headers=extra_headers,
            timeout=timeout,
        )
        self._members = Members(self._config, random_start=random_start)
        self._writer = Writer(self._members)

    @property
    def namespace(self) -> str:
        """The namespace of all methods but `call`. An agent has its own."""
        return str(self._config.namespace)

    def load(self, name: str) -> Values:
        """Returns the newest values of an environment, with its secrets."""
        values = self._send(Request(self._target(name))).values()
        warn_if_frozen(name, values)
        return values

    def live(self, name: str) -> Live:
        """Loads an environment, and follows it until `close`."""
        return Live(self._members, name, self._target(name))

    def set(
        self,
        name: str,
        values: Mapping[str, str],
        *,
        secret: Collection[str] = (),
        plain: Collection[str] = (),
        create: bool = False,
        reason: str = "",
        if_revision: int | None = None,
    ) -> WriteResult:
        """Sets variables in one atomic write, and leaves the others as they are.

        `secret` and `plain` declare variables by their names. Otherwise, a secret stays one, and the member marks new variables
        that look like secrets. Plain values are stored unencrypted. `create` creates the environment if it does not exist.
        `if_revision` raises CONDITION_FAILED unless it is `Values.revision` of the environment. With 0, that must not exist.

        It repeats the write until the timeout, and the cluster applies it at most once.
        After OUTCOME_UNKNOWN, it may have been applied. After any other `EnvCliError`, it was not.
        """
        operation = set_operation(values, secret=secret, plain=plain, create=create)
        write = write_of(self.namespace, name, operation, reason=reason, if_revision=if_revision)
        # A traceback can show the variables of this frame.
        del values, secret, plain, operation
        return self._write(write)

    def unset(self, name: str, *variables: str, reason: str = "", if_revision: int | None = None) -> WriteResult:
        """Removes variables in one atomic write, with the guarantees of `set`. It ignores those that do not exist."""
        write = write_of(self.namespace, name, unset_operation(variables), reason=reason, if_revision=if_revision)
        return self._write(write)

    def call(self, method: str, request: Mapping[str, object] | None = None) -> dict[str, Any]:
        """Calls a unary method, such as `Environments/Write`. It adds no namespace.

        It never repeats a call that may have been executed, but raises OUTCOME_UNKNOWN.
        """
        self._require_members()
        if not re.fullmatch(r"\w+/\w+", method, re.ASCII):
            raise invalid("the method must have a form such as Environments/Get")
        return self._send(Request(f"/envcli.v1.{method}", json.dumps(dict(request or {})).encode())).content()

    def _write(self, write: Write | EnvCliError) -> WriteResult:
        self._require_members()
        if isinstance(write, EnvCliError):
            raise write
        return self._writer.write(write)

    def _require_members(self) -> None:
        if self._config.agent:
            raise EnvCliError("REQUEST_UNSUPPORTED", "an agent only serves values. Use the addresses of members")

    def _send(self, request: Request) -> Response:
        with closing(Connection(self._config)) as connection:
            return self._members.retry(connection, request)

    def _target(self, name: str) -> str:
        # With any other consistency, a member that is behind would return earlier values.
        query = {} if self._config.agent else {"consistency": "strong", "namespace": self._config.namespace}
        return f"/v1/environments/{quote(name, safe='')}?{urlencode({'format': 'json', **query})}"


def load(name: str) -> Values:
    """Short for `Client().load(name)`."""
    return Client().load(name)


def live(name: str) -> Live:
    """Short for `Client().live(name)`."""
    return Client().live(name)
