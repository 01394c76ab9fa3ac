"""Parses requests in the JSON form of OTLP, one on each line, with the official schema. Prints name and kind of each span."""
import base64
import json
import sys

from google.protobuf.json_format import ParseDict
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import (
    ExportTraceServiceRequest,
)


def with_base64_ids(fields):
    """OTLP has hexadecimal ids, unlike the JSON of Protocol Buffers."""
    for key in fields.keys() & {"traceId", "spanId", "parentSpanId"}:
        fields[key] = base64.b64encode(bytes.fromhex(fields[key])).decode()
    return fields


for line in sys.stdin:
    # Refuses unknown fields and wrong types.
    request = ParseDict(json.loads(line, object_hook=with_base64_ids), ExportTraceServiceRequest())
    for span in request.resource_spans[0].scope_spans[0].spans:
        assert (len(span.trace_id), len(span.span_id)) == (16, 8)
        assert 10**18 < span.start_time_unix_nano <= span.end_time_unix_nano
        print(span.name, span.SpanKind.Name(span.kind))
