"""Settings of pydantic-settings from an environment. Needs the extra `pydantic`."""

import copy
from collections.abc import Iterator
from typing import Any, ClassVar

from pydantic import ValidationError
from pydantic_settings import BaseSettings, EnvSettingsSource, PydanticBaseSettingsSource, SettingsConfigDict, SettingsError
from pydantic_settings.sources.utils import parse_env_vars

from ._client import Client
from ._error import EnvCliError, invalid

__all__ = ["Settings"]


class Settings(BaseSettings):
    """A base class with the keywords `environment` and `client`. Each instance loads the newest values.

    Precedence: arguments, process variables, the environment, dotenv files, secret files, defaults.
    Invalid values raise VARIABLES_INVALID. That error and the repr show only names.
    """

    model_config = SettingsConfigDict(hide_input_in_errors=True)

    _env_cli_environment: ClassVar[str | None] = None
    _env_cli_client: ClassVar[Client | None] = None

    def __init_subclass__(cls, *, environment: str | None = None, client: Client | None = None, **options: Any) -> None:
        super().__init_subclass__(**options)
        cls._env_cli_environment = environment or cls._env_cli_environment
        cls._env_cli_client = client or cls._env_cli_client

    def __init__(self, /, **values: Any) -> None:
        try:
            super().__init__(**values)
        except ValidationError as error:
            # The message of a validator can quote a value, and a deeper location can be a key within one.
            problems = ", ".join(f"{(each['loc'] or ['all fields'])[0]} ({each['type']})" for each in error.errors())
        except SettingsError as error:
            problems = str(error)
        else:
            return
        # Within a handler, even `from None` would keep the values in `__context__`.
        subject = f"{self._env_cli_environment} does not fit {type(self).__name__}"
        raise EnvCliError("VARIABLES_INVALID", f"{subject}: {problems}. Correct these variables")

    def __repr_args__(self) -> Iterator[tuple[str, list[str]]]:
        # A plain `str`, such as the URL of a database, can be a secret too.
        yield "fields", list(type(self).model_fields)

    @classmethod
    def settings_customise_sources(
        cls,
        settings_cls: type[BaseSettings],
        init_settings: PydanticBaseSettingsSource,
        env_settings: PydanticBaseSettingsSource,
        dotenv_settings: PydanticBaseSettingsSource,
        file_secret_settings: PydanticBaseSettingsSource,
    ) -> tuple[PydanticBaseSettingsSource, ...]:
        if cls._env_cli_environment is None:
            raise invalid(f'the class names no environment. Write class {cls.__name__}(Settings, environment="NAME")')
        values = (cls._env_cli_client or Client()).load(cls._env_cli_environment)
        # The copy has the prefix, the delimiter and all other options of this instance.
        source = copy.copy(env_settings)
        assert isinstance(source, EnvSettingsSource)
        source.env_vars = parse_env_vars(values, source.case_sensitive, source.env_ignore_empty, source.env_parse_none_str)
        return init_settings, env_settings, source, dotenv_settings, file_secret_settings
