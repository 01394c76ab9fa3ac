from collections.abc import Iterator, Mapping


class Values(Mapping[str, str]):
    """One immutable state of an environment. Its repr shows no value."""

    __slots__ = ("_content", "_revision")

    def __init__(self, content: Mapping[str, str], revision: int = 0) -> None:
        self._content = dict(content)
        self._revision = revision

    @property
    def revision(self) -> int:
        """The revision of the last change, or 0 if an agent does not know it."""
        return self._revision

    def __getitem__(self, name: str) -> str:
        return self._content[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._content)

    def __len__(self) -> int:
        return len(self._content)

    def __repr__(self) -> str:
        return f"Values(revision={self._revision}, names={sorted(self)})"
