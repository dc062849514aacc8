"""The arguments of Coscheduling (scheduler-plugins, apis/config/v1 and apis/config/validation)."""

from scheduler.sdk import FeatureGates, FieldError, Int32, Int64, PluginArgs, invalid


class CoschedulingArgs(PluginArgs, frozen=True):
    """The default Permit timeout, the pause after a rejection, and the missing share that rejects no group."""

    permit_waiting_time_seconds: Int64 = 60
    pod_group_backoff_seconds: Int64 = 0
    pod_group_reject_percentage: Int32 = 10

    def validate(self, path: str, gates: FeatureGates) -> list[FieldError]:
        """Return the errors, with the messages of scheduler-plugins, which accepts 0 despite their wording."""
        del gates
        durations = {
            "permitWaitingTimeSeconds": self.permit_waiting_time_seconds,
            "podGroupBackoffSeconds": self.pod_group_backoff_seconds,
        }
        errors = [
            invalid(f"{path}.{name}", value, "must be greater than 0") for name, value in durations.items() if value < 0
        ]
        if not 0 <= (percentage := self.pod_group_reject_percentage) <= 100:
            errors.append(invalid(f"{path}.podGroupRejectPercentage", percentage, "must be between 0 and 100"))
        return errors
