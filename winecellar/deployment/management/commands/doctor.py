import json
import sys
from argparse import ArgumentParser
from typing import Any

from django.core.management.base import BaseCommand

from winecellar.deployment.doctor import run_checks
from winecellar.deployment.doctor.finding import Finding, FindingLevel, exit_code

MARK = {
    FindingLevel.OK: "  ok  ",
    FindingLevel.NOTE: " note ",
    FindingLevel.WARN: " warn ",
    FindingLevel.FAIL: " FAIL ",
}


class Command(BaseCommand):
    help = (
        "Check this deployment without changing anything, and show how to fix each problem. Notes only"
        " say what could be better, or cannot be checked from here. Exit code: 0 without problems, 1 for a failure, 2"
        " for warnings only. `status` has 1 and 2 the other way round."
    )
    requires_system_checks = []  # the doctor runs them itself

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("--json", action="store_true", help="print JSON")

    def handle(self, **options: Any) -> None:
        findings = run_checks()
        if options["json"]:
            self.stdout.write(json.dumps([finding.as_json() for finding in findings], indent=2))
        else:
            for finding in findings:
                self._write(finding)
        sys.exit(exit_code(findings))

    def _write(self, finding: Finding) -> None:
        style = {
            FindingLevel.OK: self.style.SUCCESS,
            FindingLevel.NOTE: self.style.NOTICE,
            FindingLevel.WARN: self.style.WARNING,
            FindingLevel.FAIL: self.style.ERROR,
        }
        self.stdout.write(f"{style[finding.level](MARK[finding.level])} {finding.check:<17}{finding.message}")
        if finding.remedy:
            self.stdout.write(f"{'':24}→ {finding.remedy}")
