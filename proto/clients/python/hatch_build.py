"""Generates the code of the API whenever a wheel is built."""

import subprocess
import sys

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class Generate(BuildHookInterface):
    def initialize(self, version, build_data):
        subprocess.run([sys.executable, "generate.py"], cwd=self.root, check=True)
