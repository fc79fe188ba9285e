import sys, time
import grpc
from ledger.v1 import ledger_pb2 as pb, ledger_pb2_grpc

TRY_AGAIN = {grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.RESOURCE_EXHAUSTED, grpc.StatusCode.DEADLINE_EXCEEDED}


def pay(ledger, transfer):
    """Sends the transfer until it is answered. Its id makes that safe."""
    for attempt in range(1, 11):
        try:
            return ledger.CreateTransfers(pb.CreateTransfersRequest(transfers=[transfer]), timeout=5).results[0].result
        except grpc.RpcError as error:
            if attempt == 10 or error.code() not in TRY_AGAIN:
                raise
            time.sleep(0.2 * attempt)


with grpc.insecure_channel(sys.argv[1] if len(sys.argv) > 1 else "localhost:8300") as channel:
    ledger = ledger_pb2_grpc.LedgerStub(channel)
    order = pb.Transfer(id="order-python-1", debit_account="Alice", credit_account="Bob", amount="0.50", ledger="USD")
    for _ in range(2):
        result = pay(ledger, order)
        print(result.result, result.replayed)
    print(ledger.GetBalance(pb.GetBalanceRequest(account="Bob")).balance.posted)
