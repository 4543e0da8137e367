"""Libraries, examples and drivers pass the strict checks of their languages."""

import sys

from conftest import build, run
from nodes import CLIENTS


def test_types_hold(language):
    build(language)
    if language == "python":
        run(sys.executable, "-m", "mypy", cwd=CLIENTS / "python")
