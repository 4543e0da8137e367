"""Writes `journeyd/_generated` and `journeyd/api.py` from the files of `proto/journey/v1`."""

import re
import shutil
import subprocess
import sys
from pathlib import Path

from google.protobuf.descriptor_pb2 import FileDescriptorProto, FileDescriptorSet, MethodDescriptorProto

PACKAGE = Path(__file__).resolve().parent / "journeyd"
GENERATED = PACKAGE / "_generated"
PROTO = PACKAGE.parents[2]


def compile_messages() -> list[FileDescriptorProto]:
    """Runs protoc, and returns the files of the API."""
    shutil.rmtree(GENERATED, ignore_errors=True)
    GENERATED.mkdir()
    descriptors = GENERATED / "descriptors.bin"
    files = [*sorted(PROTO.glob("journey/v1/*.proto")), PROTO / "clients/refusal.proto"]
    outputs = [f"--python_out={GENERATED}", f"--pyi_out={GENERATED}", f"--descriptor_set_out={descriptors}"]
    subprocess.run([sys.executable, "-m", "grpc_tools.protoc", f"-I{PROTO}", *outputs, *files], check=True)
    for module in GENERATED.rglob("*_pb2.py*"):
        # protoc takes `journey` for a package at the top.
        text = re.sub(r"(?m)^from journey\.", "from journeyd._generated.journey.", module.read_text())
        # A field that is called like a keyword, such as `from`, is given as `**{"from": …}`, and has no type.
        text = text.replace("**kwargs)", "**kwargs: object)")
        # protoc declares the field number of an extension as a class variable, also outside a class.
        text = re.sub(r"(?m)^(\w+): _ClassVar\[int\]$", r"\1: int", text)
        module.write_text(re.sub(r"(DESCRIPTOR, ')(?=[\w.]+_pb2')", r"\1journeyd._generated.", text))
    for folder in [GENERATED, *filter(Path.is_dir, GENERATED.rglob("*"))]:
        (folder / "__init__.py").touch()
    described = FileDescriptorSet.FromString(descriptors.read_bytes())
    descriptors.unlink()
    # The method options are for the server.
    return [file for file in described.file if file.package == "journey.v1" and file.name != "journey/v1/options.proto"]


def method_line(service: str, method: MethodDescriptorProto) -> str:
    kind = "DuplexMethod" if method.client_streaming else "StreamMethod" if method.server_streaming else "Method"
    request, response = (name.removeprefix(".journey.v1.") for name in (method.input_type, method.output_type))
    return f'    {method.name} = _method.{kind}("/journey.v1.{service}/{method.name}", {request}, {response})'


def api(files: list[FileDescriptorProto]) -> str:
    lines = ['"""Every message and call of journey.v1. Generated."""', "", "from journeyd import _method"]
    for file in files:
        module = "journeyd._generated." + file.name.removesuffix(".proto").replace("/", ".") + "_pb2"
        names = [message.name for message in file.message_type] + [enum.name for enum in file.enum_type]
        lines += [f"from {module} import {name} as {name}" for name in names]
    for service in (service for file in files for service in file.service):
        lines += ["", "", f"class {service.name}:", *(method_line(service.name, method) for method in service.method)]
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    (PACKAGE / "api.py").write_text(api(compile_messages()))
