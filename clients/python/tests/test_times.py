"""Runs the table of dates that all interfaces share."""

import json
import unittest
from datetime import date, datetime
from pathlib import Path

from ledger_node._inputs import Grant, grant_message
from ledger_node._values import microseconds

TABLE = json.loads((Path(__file__).parents[3] / "test/languages/times.json").read_text())


class TimesTest(unittest.TestCase):
    def test_days_and_local_times(self) -> None:
        for name, (zone, local, moment) in TABLE.items():
            with self.subTest(name):
                given = datetime.fromisoformat(local) if ":" in local else date.fromisoformat(local)
                self.assertEqual(microseconds(given, zone), microseconds(datetime.fromisoformat(moment)))

    def test_fold_selects_the_second_occurrence(self) -> None:
        second = microseconds(datetime(2025, 11, 2, 1, 30, fold=1), "America/New_York")
        self.assertEqual(second, microseconds(datetime.fromisoformat("2025-11-02T01:30-05:00")))

    def test_a_grant_cannot_expire_at_the_time_that_means_never(self) -> None:
        with self.assertRaisesRegex(ValueError, "must be after 1970-01-01"):
            grant_message(Grant("c7", expires_at=date(1970, 1, 1)))
