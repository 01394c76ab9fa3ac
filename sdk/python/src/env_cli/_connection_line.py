"""Reads the line of docs/programs/connections.md.

Errors are returned, because a traceback can show the variables of its frames.
"""

import base64
import codecs
import hashlib
import json
import os
import re
import ssl
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from ._error import EnvCliError, invalid

PREFIX = "envcli-connection."
VERSION = "1"
LINE_BYTES_MAX = 16 * 1024
# UTF-16 with a byte order mark.
FILE_BYTES_MAX = 2 * LINE_BYTES_MAX + 2
ADDRESSES_MAX = 16
HOST = r"([\w.-]{1,253}|\[[\da-fA-F:.]{2,45}\])"

LINE_VARIABLE, FILE_VARIABLE = "ENV_CLI_CONNECTION", "ENV_CLI_CONNECTION_FILE"
CLUSTER_VARIABLES = ("ENV_CLI_ENDPOINT", "ENV_CLI_URL", "ENV_CLI_CA", "ENV_CLI_CONTEXT", "ENV_CLI_REGION_CONTEXTS")
IDENTITY_VARIABLES = ("ENV_CLI_TOKEN", "ENV_CLI_TOKEN_FILE", "ENV_CLI_CERT", "ENV_CLI_IDENTITY")


@dataclass(frozen=True, repr=False)
class ConnectionLine:
    urls: list[str]
    namespace: str
    ca: str
    """Certificates (PEM). Empty for the CAs of the system."""
    system_cas: bool
    token: str
    is_behind_proxy: bool
    """Whether `urls` name a reverse proxy, and not the members."""


def line_of_variables() -> ConnectionLine | EnvCliError | None:
    if text := os.getenv(LINE_VARIABLE):
        name, line = LINE_VARIABLE, parse_line(text, LINE_VARIABLE)
    elif path := os.getenv(FILE_VARIABLE):
        name, line = FILE_VARIABLE, _read_line(path)
    else:
        return None
    if isinstance(line, ConnectionLine):
        for rival in (FILE_VARIABLE, *CLUSTER_VARIABLES, *(IDENTITY_VARIABLES if line.token else ())):
            if rival != name and os.getenv(rival):
                return invalid(f"{name} and {rival} cannot be used together. Unset one of them")
    return line


def parse_line(text: str, source: str) -> ConnectionLine | EnvCliError:
    if len(text) > LINE_BYTES_MAX:
        return invalid(f"{source} is longer than {LINE_BYTES_MAX} bytes")
    line = text.replace("\ufeff", " ").strip()
    if not line.startswith(PREFIX):
        return invalid(f'{source} does not begin with "{PREFIX}". Give the whole line, without quotes')
    parts = line.split(".")
    if parts[1] != VERSION and re.fullmatch("[0-9]+", parts[1]):
        return invalid(f"{source} has a later format. Update this program")
    if not re.fullmatch(r"[\w.-]+", line, re.ASCII):
        return invalid(f"{source} contains a blank, a line break or another foreign character. Copy it again as one line")
    if len(parts) < 6 or len(parts[5]) < 8:
        return invalid(f"{source} is cut off. Copy the whole line again")
    _, version, fields, ca, token, checksum, *more = parts
    if version != VERSION or more or checksum != hashlib.sha256(line[:-9].encode()).hexdigest()[:8]:
        return invalid(f"{source} is damaged: its checksum is wrong. Copy it again")
    with suppress(ValueError, LookupError, TypeError, RecursionError):
        return _checked(fields=fields, ca=ca, token=token)
    return invalid(f"{source} has an invalid address, namespace, CA or token. Create a new one")


def _read_line(path: str) -> ConnectionLine | EnvCliError:
    with suppress(OSError), Path(path).open("rb") as file:
        content = file.read(FILE_BYTES_MAX + 1)
        # Windows PowerShell writes UTF-16 for `>`.
        encoding = "utf-16" if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8"
        return parse_line(content.decode(encoding, "replace"), f"the file of {FILE_VARIABLE}")
    return invalid(f"{FILE_VARIABLE} must be the path of a file that you can read. The line itself belongs in {LINE_VARIABLE}")


def _checked(*, fields: str, ca: str, token: str) -> ConnectionLine:
    content = json.loads(_decoded(fields).decode())
    tls, system_cas = content["tls"], content.get("systemCas", False)
    scheme = "https" if tls else "https?"
    if not (
        content["endpoints"]
        and _all_match(content["endpoints"], rf"{HOST}:\d{{1,5}}")
        and _all_match(content["urls"], rf"{scheme}://{HOST}(:\d{{1,5}})?")
        and _all_match([content["namespace"]], r"[\w.-]{1,128}")
        and isinstance(tls, bool)
        and isinstance(system_cas, bool)
        and (tls or not (token or ca))
    ):
        raise ValueError
    is_behind_proxy = content.get("webSocket") is True
    return ConnectionLine(content["urls"], content["namespace"], _pem_of(_decoded(ca)), system_cas, token, is_behind_proxy)


def _all_match(items: object, pattern: str) -> bool:
    if not isinstance(items, list) or len(items) > ADDRESSES_MAX:
        return False
    return all(re.fullmatch(pattern, item, re.ASCII) for item in items)


def _pem_of(der: bytes) -> str:
    """Splits certificates in DER. Each is a sequence whose length has one or two bytes."""
    if not der:
        return ""
    start = {b"\x30\x81": 3, b"\x30\x82": 4}[der[:2]]
    end = start + int.from_bytes(der[2:start], "big")
    if end > len(der):
        raise ValueError
    return ssl.DER_cert_to_PEM_cert(der[:end]) + _pem_of(der[end:])


def _decoded(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))
