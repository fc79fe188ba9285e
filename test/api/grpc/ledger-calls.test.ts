/** The calls of the gRPC API on a node in memory. The suites share a file, so that the server is loaded and optimized once. */
import './ledger-service-suite';
import './submit-batches-suite';
import './update-accounts-suite';
import './junk-suite';
import './stream-calls-suite';
