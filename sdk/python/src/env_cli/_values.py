import logging
import shlex
from collections.abc import Iterator, Mapping


class Values(Mapping[str, str]):
    """One immutable state of an environment. Its repr shows no value."""

    __slots__ = ("_content", "_frozen", "_revision")

    def __init__(self, content: Mapping[str, str], revision: int = 0, *, frozen: bool = False) -> None:
        self._content = dict(content)
        self._revision = revision
        self._frozen = frozen

    @property
    def revision(self) -> int:
        """The revision of the last change, or 0 if an agent does not know it."""
        return self._revision

    @property
    def frozen(self) -> bool:
        """Whether the environment does not follow its sources, so that inherited values and templates can be outdated."""
        return self._frozen

    def __getitem__(self, name: str) -> str:
        return self._content[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._content)

    def __len__(self) -> int:
        return len(self._content)

    def __repr__(self) -> str:
        return f"Values(revision={self._revision}, names={sorted(self)})"


def warn_if_frozen(name: str, values: Values) -> None:
    if values.frozen:
        problem = "it does not follow its sources, so its values can be outdated"
        logging.getLogger("env_cli").warning(
            "%s is frozen: %s. To see why, run: env-cli check %s", name, problem, shlex.quote(name)
        )
