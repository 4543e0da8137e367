"""The first screen of each README prints what it says; with `--packages`, out of a project that has only those."""

import os
import re
import subprocess
import sys
import tomllib

from conftest import PYTHON_ENVIRONMENT, build, run
from nodes import CLIENTS, PATIENCE, Node


def first_group(pattern, text):
    found = re.search(pattern, text)
    assert found, f"no match for {pattern}"
    return found[1]


def block(page, language):
    return first_group(rf"(?ms)^```{language}\n(.*?)^```", page)


def project(language, packages, folder):
    """What runs a program of that folder, and its environment."""
    if packages is None:
        build(language)
        (folder / "node_modules").mkdir()
        (folder / "node_modules/journeyd").symlink_to(CLIENTS / "typescript")
        return (sys.executable if language == "python" else "node"), PYTHON_ENVIRONMENT
    if language == "python":
        run(sys.executable, "-m", "venv", folder / "venv")
        run(folder / "venv/bin/pip", "install", *packages.resolve().glob("*.whl"))
        return folder / "venv/bin/python", os.environ
    (folder / "package.json").write_text("{}")
    run("npm", "install", *packages.resolve().glob("*.tgz"), cwd=folder)
    return "node", os.environ


def test_the_first_screen_prints_what_it_says(language, programs, pytestconfig, tmp_path):
    page = (CLIENTS / language / "README.md").read_text()
    runner, environment = project(language, pytestconfig.getoption("packages"), tmp_path)
    program = tmp_path / ("first.py" if language == "python" else "first.mjs")
    with Node(programs, tmp_path / "node") as node:
        (tmp_path / "journey.yaml").write_text(block(page, "yaml"))
        node.publish(tmp_path / "journey.yaml")
        program.write_text(
            block(page, "python" if language == "python" else "js").replace("127.0.0.1:7701", node.address)
        )
        ran = subprocess.run([runner, program], capture_output=True, text=True, timeout=PATIENCE, env=environment)
    assert (ran.stdout, ran.stderr, ran.returncode) == (block(page, "text"), "", 0)


def test_a_library_has_the_release_of_the_nodes(language):
    release = tomllib.loads((CLIENTS / "../../Cargo.toml").read_text())["workspace"]["package"]["version"]
    manifest = CLIENTS / language / ("pyproject.toml" if language == "python" else "package.json")
    assert first_group(r'version"?(?: =|:) "(.*?)"', manifest.read_text()) == release
