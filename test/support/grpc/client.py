"""Calls a peer through the stubs that grpcio-tools generated into the working directory.

Usage: client.py TARGET LOGIN [NAME], where LOGIN is token or certificate, and NAME is verified instead of TARGET.
Each line of stdin is a call, as JSON: {"method", "request", "count"}.
Each response is printed as {"message"}, and the end of the call as {"code"}.
"""

import importlib
import itertools
import json
import os
import pathlib
import sys

import grpc
from google.protobuf import descriptor_pool, json_format, message_factory

sys.path.insert(0, os.getcwd())


def read(name):
    return pathlib.Path(name).read_bytes()


def credentials(login):
    if login == "certificate":
        return grpc.ssl_channel_credentials(read("root.pem"), read("client.key"), read("client.pem"))
    token = grpc.access_token_call_credentials(os.environ["TOKEN"])
    return grpc.composite_channel_credentials(grpc.ssl_channel_credentials(read("root.pem")), token)


def call(channel, method, request, count):
    service_name, method_name = method.split("/")
    service = descriptor_pool.Default().FindServiceByName(service_name)
    stubs = importlib.import_module(service.file.name.replace("/", ".").replace(".proto", "_pb2_grpc"))
    descriptor = service.methods_by_name[method_name]
    message = json_format.ParseDict(request, message_factory.GetMessageClass(descriptor.input_type)())
    send = getattr(getattr(stubs, service.name + "Stub")(channel), method_name)
    answer = send(iter([message]) if descriptor.client_streaming else message, timeout=60)
    for response in itertools.islice(answer, count) if descriptor.server_streaming else [answer]:
        print(json.dumps({"message": json_format.MessageToDict(response)}), flush=True)
    if descriptor.server_streaming:
        answer.cancel()


def main(target, login, name=None):
    for path in pathlib.Path().rglob("*_pb2.py"):
        importlib.import_module(".".join(path.with_suffix("").parts))
    options = [("grpc.enable_http_proxy", 0)]
    if name is not None:
        options.append(("grpc.default_authority", name))
    with grpc.secure_channel(target, credentials(login), options, grpc.Compression.Gzip) as channel:
        for line in sys.stdin:
            try:
                call(channel, **json.loads(line))
                print(json.dumps({"code": 0}), flush=True)
            except grpc.RpcError as error:
                print(json.dumps({"code": error.code().value[0], "error": error.details()}), flush=True)


main(*sys.argv[1:])
