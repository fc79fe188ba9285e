/** One node with a small heap gets every kind of oversized input. */
import './oversized-input/grpc-fields';
import './oversized-input/http-fields';
import './oversized-input/pairs';
import './oversized-input/responses';
