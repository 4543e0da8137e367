"""What can be typed after `pytest`."""

from pathlib import Path

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    built = Path(__file__).resolve().parents[2] / "target/debug"
    parser.addoption("--programs", type=Path, default=built, help="the folder of journeyd and journeyctl")
    parser.addoption("--packages", type=Path, help="run the READMEs with the wheel and npm package of this folder")
