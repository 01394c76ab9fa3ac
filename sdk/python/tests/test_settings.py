import os
import traceback
import unittest
from unittest.mock import patch

from pydantic import SecretStr, field_validator

from env_cli import Client, EnvCliError, Values
from env_cli.pydantic import Settings

SECRET = "planted first line\nplanted second line"
INVALID = [("port", SECRET), ("limits", SECRET), ("limits", '{"planted": "x"}'), ("mode", SECRET)]
STORED = {"APP_KEY": SECRET, "APP_URL": SECRET, "APP_PORT": "1", "UNUSED": SECRET}


class FakeClient(Client):
    def load(self, name: str) -> Values:
        return Values(STORED if name == "web" else {"UNUSED": SECRET})


class Web(Settings, environment="web", client=FakeClient("https://127.0.0.1:0"), env_prefix="APP_", env_nested_delimiter="__"):
    key: SecretStr
    url: str
    port: int
    limits: dict[str, int] | None = None
    mode: str = ""

    @field_validator("mode")
    @classmethod
    def quote_the_value(cls, value: str) -> str:
        if value:
            raise ValueError(value)
        return value


class SettingsTest(unittest.TestCase):
    def assert_refused(self, settings: type[Settings], text: str) -> None:
        try:
            settings()
        except EnvCliError as error:
            self.assertIn(text, str(error))
            self.assertIsNone(error.__context__)
            self.assertNotIn("planted", "".join(traceback.TracebackException.from_exception(error, capture_locals=True).format()))
        else:
            self.fail("the settings were accepted")

    def test_prefix_nesting_and_types_apply(self) -> None:
        with patch.dict(STORED, APP_LIMITS__USERS="5"):
            web = Web()
        self.assertEqual((web.key.get_secret_value(), web.port, web.limits), (SECRET, 1, {"users": 5}))

    def test_arguments_and_process_variables_have_precedence(self) -> None:
        with patch.dict(os.environ, APP_PORT="2"):
            self.assertEqual((Web().port, Web(port=3).port), (2, 3))

    def test_repr_shows_no_value(self) -> None:
        self.assertNotIn("planted", f"{Web()} {Web()!r}")

    def test_invalid_value_is_named_and_not_shown(self) -> None:
        for field, value in INVALID:
            with self.subTest(field), patch.dict(STORED, {f"APP_{field}": value}):
                self.assert_refused(Web, field)

    def test_invalid_json_is_named_and_not_shown(self) -> None:
        class Listed(Web, env_prefix=""):
            unused: list[str]

        self.assert_refused(Listed, '"unused"')

    def test_subclass_keeps_the_client_and_names_all_missing_fields(self) -> None:
        class Other(Web, environment="other"):
            pass

        self.assert_refused(Other, "VARIABLES_INVALID: other does not fit Other: key (missing), url (missing), port (missing)")

    def test_class_without_an_environment_is_refused(self) -> None:
        self.assert_refused(Settings, "INVALID_FIELD")
