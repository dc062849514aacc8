from scheduler.contrib.trimaran.metrics_api import MetricsApi
from scheduler.contrib.trimaran.report import Report


def test_a_report_expires_five_minutes_after_its_end():
    assert not MetricsApi().expired(Report({}, 1000), 1300)
    assert MetricsApi().expired(Report({}, 1000), 1301)


def test_skipped_measurements_take_one_line(caplog):
    MetricsApi().log_skipped([])
    MetricsApi().log_skipped(["first", "second"])
    assert caplog.messages == ["metrics.k8s.io: skipped 2 of its measurements, such as: first"]
