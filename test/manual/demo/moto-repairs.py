"""Runs before moto, and corrects two of its faults that a person who tries env-cli would take for faults of a mirror."""

import threading

from moto.moto_server.werkzeug_app import DomainDispatcherApplication
from moto.secretsmanager.models import SecretsManagerBackend

move_stage = SecretsManagerBackend.update_secret_version_stage
serve = DomainDispatcherApplication.__call__
lock = threading.RLock()


def move_stage_for_readers(self, secret_id, version_stage, remove_from_version_id, move_to_version_id):
    """After AWSCURRENT has moved, AWS returns the version that has it. moto would return the newest one."""
    result = move_stage(self, secret_id, version_stage, remove_from_version_id, move_to_version_id)
    if version_stage == "AWSCURRENT" and move_to_version_id:
        self.secrets[secret_id].set_default_version_id(move_to_version_id)
    return result


def serve_one_at_a_time(self, environ, start_response):
    """moto has no locks, so a list could fail while another call adds an object."""
    with lock:
        return serve(self, environ, start_response)


SecretsManagerBackend.update_secret_version_stage = move_stage_for_readers
DomainDispatcherApplication.__call__ = serve_one_at_a_time
