/** Any node of a running cluster serves any call. The last suite switches on access control. */
import './three-nodes/reads-and-batches';
import './three-nodes/retry-scenarios';
import './three-nodes/access';
