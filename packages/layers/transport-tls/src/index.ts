/**
 * TLS 1.3 between ed25519 identities: framed requests, one-way messages and streams.
 *
 * {@link tlsTransport} implements the `Transport` of `@revoada/fabric` over `node:tls`. Both sides present a
 * self-signed certificate for the key that is their NodeId, and check the peer's key before exchanging data. Each
 * channel has its own connection, selected by ALPN, so that bulk data never delays a heartbeat.
 *
 * @packageDocumentation
 */
export { tlsTransport, type TlsTransportOptions } from "./transport.ts";
export { keyProbe, type KeyAnswer, type KeyProbe, type KeyProbeOptions } from "./key-probe.ts";
export { defaultLimits, type TransportLimits } from "./limits.ts";
export {
  AddressInUseError,
  BackpressureError,
  ClosedError,
  DuplicateProtocolError,
  HandlerFailedError,
  ListenFailedError,
  NoAddressError,
  NotAdmittedError,
  ProtocolViolationError,
  RemoteError,
  SelfDialError,
  TimeoutError,
  TooLargeError,
  type TransportErrorCode,
  UnreachableError,
  UnsupportedError,
  VersionMismatchError,
  WrongPeerError,
} from "./errors.ts";
