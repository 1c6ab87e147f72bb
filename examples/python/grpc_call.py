"""Runs an analysis through gRPC and prints its result. Needs grpcio and generated stubs: see README.md."""

import argparse
import sys

import grpc
from analytics_pb2 import AnalyzeRequest
from analytics_pb2_grpc import AnalyticsEngineStub


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("engine", help="the engine's gRPC address, such as 127.0.0.1:50051")
    parser.add_argument("algorithm", help="such as median")
    parser.add_argument("values", nargs="+", type=float)
    parser.add_argument("--timeout-s", type=float, default=60, help="how long to wait for the result")
    args = parser.parse_args()

    # To pass parameters, add them as strings, such as params={"k": "2"} for kmeans.
    request = AnalyzeRequest(algorithm=args.algorithm, data=args.values)
    try:
        with grpc.insecure_channel(args.engine) as channel:
            response = AnalyticsEngineStub(channel).Analyze(request, timeout=args.timeout_s)
    except grpc.RpcError as error:
        sys.exit(f"{error.code().name}: {error.details()}")
    # An invalid request or a failed algorithm is a normal response, not an RpcError.
    if not response.success:
        sys.exit(response.error)
    print(response.result_json)


if __name__ == "__main__":
    main()
