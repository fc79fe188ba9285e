/** Framed TCP between peers. See docs/internals/peer-protocol.md. */
export { CallError } from './call-error';
export type { CallHandler, IncomingCall } from './call-server';
export type { AddressResponse, AddressCallOptions } from './address-call';
export {
  DEFAULT_LIMITS,
  systemTimers,
  type Admission,
  type Role,
  type TransportTimers,
  type TransportEnvironment,
  type TransportLimits,
} from './environment';
export type { Hello, Identity } from './hello';
export { PeerTransport, type PeerTransportOptions } from './peer-transport';
export { PortMultiplexer, type PortMultiplexerOptions } from './port-multiplexer';
export { dialTcp } from './tcp-dial';
