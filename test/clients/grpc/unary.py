"""Makes the calls on its standard input with grpcio, and prints their results. See unary-clients.ts."""

import json
import sys
from base64 import b64decode, b64encode

import grpc
from google.rpc import status_pb2

channel = grpc.insecure_channel(sys.argv[1])


def result_of(call):
    try:
        response = channel.unary_unary(call["path"])(b64decode(call["request"]), timeout=60)
        return {"code": 0, "message": "", "details": [], "response": b64encode(response).decode()}
    except grpc.RpcError as error:
        status = status_pb2.Status.FromString(dict(error.trailing_metadata()).get("grpc-status-details-bin", b""))
        details = [b64encode(detail.value).decode() for detail in status.details]
        return {"code": error.code().value[0], "message": error.details(), "details": details, "response": ""}


print(json.dumps([result_of(call) for call in json.load(sys.stdin)]))
