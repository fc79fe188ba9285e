"""Compares what a node's reflection serves with protoc's descriptors, and makes calls without generated stubs."""

import json
import sys
from pathlib import Path

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase

address, compiled, calls, authority, token = sys.argv[1:]
if authority:
    tls = grpc.ssl_channel_credentials(Path(authority).read_bytes())
    credentials = grpc.composite_channel_credentials(tls, grpc.access_token_call_credentials(token))
    channel = grpc.secure_channel(address, credentials)
else:
    channel = grpc.insecure_channel(address)
database = ProtoReflectionDescriptorDatabase(channel)
pool = descriptor_pool.DescriptorPool(database)
methods = [method.full_name for name in database.get_services() for method in pool.FindServiceByName(name).methods]
files = descriptor_pb2.FileDescriptorSet.FromString(Path(compiled).read_bytes()).file


def call(path, fields):
    method = pool.FindMethodByName(path.replace("/", "."))
    request = json_format.ParseDict(fields, message_factory.GetMessageClass(method.input_type)())
    response = channel.unary_unary(f"/{path}")(request.SerializeToString(), timeout=120)
    return json_format.MessageToDict(message_factory.GetMessageClass(method.output_type).FromString(response))


def describe(file):
    described = json_format.MessageToDict(file)
    for service in described.get("service", []):
        for method in service["method"]:
            # protoc gives a method empty options if it ends with braces instead of a semicolon.
            method.setdefault("options", {})
    return described


result = {
    "methods": methods,
    "compiled": [describe(file) for file in files],
    "served": [describe(database.FindFileByName(file.name)) for file in files],
    "responses": [call(path, fields) for path, fields, _ in json.loads(calls)],
}
print(json.dumps(result))
