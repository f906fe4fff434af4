/**
 * TLS 1.3 between ed25519 identities: framed requests, one-way messages and streams.
 *
 * {@link tlsTransport} implements the `Transport` of `@revoada/fabric` over `node:tls`. Both sides present a
 * self-signed certificate for the key that is their NodeId, and check the peer's key before exchanging data. Each
 * channel has its own connection, selected by ALPN, so that bulk data never delays a heartbeat.
 *
 * @packageDocumentation
 */
export { keyProbe, type KeyProbe, type KeyProbeOptions } from "./key-probe.ts";
export { tlsTransport, type TlsTransportOptions } from "./transport.ts";
