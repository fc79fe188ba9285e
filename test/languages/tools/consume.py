"""Prints the offset and value of each produced record that one node has, with nothing but protoc's stubs."""

import sys

import grpc

sys.path.insert(0, "stubs")
from log.v1 import log_pb2, log_pb2_grpc

address, first, last = sys.argv[1:]
request = log_pb2.ConsumeRequest(offset=int(first), max_records=1000)
with grpc.insecure_channel(address) as channel:
    for response in log_pb2_grpc.LogStub(channel).ConsumeStream(request, timeout=400):
        for record in response.records:
            if record.offset == int(last):
                sys.exit()
            if record.type == 0:
                print(record.offset, record.value.decode())
