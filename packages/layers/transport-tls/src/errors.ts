import { type Address, FabricError, type NodeId, type TransportChannel } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";

/** The listen address is in use. */
export class AddressInUseError extends FabricError {
  readonly address: Address;

  constructor(address: Address, cause: unknown) {
    super("TRANSPORT_ADDRESS_IN_USE", `address ${address} is in use by another socket`, { cause });
    this.address = address;
  }
}

/** Listening failed for a reason other than an address in use. */
export class ListenFailedError extends FabricError {
  readonly address: Address;

  constructor(address: Address, cause: unknown) {
    super("TRANSPORT_LISTEN_FAILED", `cannot listen on ${address}: ${listenReason(systemCode(cause))}`, { cause });
    this.address = address;
  }
}

/** A bounded queue is full; nothing was queued. */
export class BackpressureError extends FabricError {
  constructor(what: string, queued: number, limit: number) {
    super("TRANSPORT_BACKPRESSURE", `${what}: ${queued} queued, at most ${limit}`, { retryable: true });
  }
}

/** The connection, stream or transport was closed. A request in flight may or may not have taken effect. */
export class ClosedError extends FabricError {
  constructor(what: string, cause?: unknown) {
    super("TRANSPORT_CLOSED", what, { retryable: true, cause });
  }
}

/** No answer within the deadline; the other side may still act. */
export class TimeoutError extends FabricError {
  constructor(peer: NodeId, what: string, timeoutMs: number) {
    super("TRANSPORT_TIMEOUT", `${what} to ${shortId(peer)} took longer than ${timeoutMs} ms`, { retryable: true });
  }
}

/** No address is known for the peer. */
export class NoAddressError extends FabricError {
  constructor(peer: NodeId) {
    super("TRANSPORT_NO_ADDRESS", `no address is known for ${shortId(peer)}`, { retryable: true });
  }
}

/** The peer could not be reached at any of its addresses. */
export class UnreachableError extends FabricError {
  constructor(peer: NodeId, attempts: readonly string[], cause?: unknown) {
    super("TRANSPORT_UNREACHABLE", `${shortId(peer)} cannot be reached: ${attempts.join("; ")}`, {
      retryable: true,
      cause,
    });
  }
}

/** The node that answered has another key, or proved none. */
export class WrongPeerError extends FabricError {
  constructor(peer: NodeId, attempts: readonly string[]) {
    super("TRANSPORT_WRONG_PEER", `${shortId(peer)} was dialled, another answered: ${attempts.join("; ")}`);
  }
}

/** The admission policy of either side denies this channel. */
export class NotAdmittedError extends FabricError {
  constructor(peer: NodeId, channel: TransportChannel, by: "local" | "remote") {
    const text =
      by === "local"
        ? `${shortId(peer)} is not admitted on ${channel} by this node`
        : `this node is not admitted on ${channel} by ${shortId(peer)}`;
    super("TRANSPORT_NOT_ADMITTED", text, { retryable: by === "remote" });
  }
}

/** A node tried to dial itself. */
export class SelfDialError extends FabricError {
  constructor(peer: NodeId) {
    super("TRANSPORT_SELF_DIAL", `${shortId(peer)} is this node itself`);
  }
}

/** The peer has no handler for this protocol and kind of call. */
export class UnsupportedError extends FabricError {
  constructor(protocol: string, what: string) {
    super("TRANSPORT_UNSUPPORTED", `${what} of protocol ${protocol} is not offered`);
  }
}

/** A protocol name is already taken. */
export class DuplicateProtocolError extends FabricError {
  constructor(protocol: string) {
    super("TRANSPORT_DUPLICATE_PROTOCOL", `protocol ${protocol} is already offered`);
  }
}

/** A payload is larger than a frame may be. */
export class TooLargeError extends FabricError {
  constructor(what: string, bytes: number, limit: number) {
    super("TRANSPORT_TOO_LARGE", `${what} of ${bytes} bytes, at most ${limit}`);
  }
}

/** A remote handler threw an error other than a `FabricError`. The details are in the peer's log. */
export class HandlerFailedError extends FabricError {
  constructor(protocol: string) {
    super("TRANSPORT_HANDLER_FAILED", `the handler of ${protocol} failed`);
  }
}

/** The peer violated the frame format, and the connection was closed. */
export class ProtocolViolationError extends FabricError {
  constructor(message: string) {
    super("TRANSPORT_PROTOCOL_VIOLATION", message);
  }
}

/** The two sides know no common version of the frame format. */
export class VersionMismatchError extends FabricError {
  constructor(peer: NodeId) {
    super("TRANSPORT_VERSION_MISMATCH", `${shortId(peer)} supports none of this node's frame format versions`);
  }
}

/** The error of a remote handler, with its code, message and `retryable`. */
export class RemoteError extends FabricError {
  readonly peer: NodeId;

  constructor(peer: NodeId, code: string, message: string, retryable: boolean) {
    super(code, message, { retryable });
    this.peer = peer;
  }
}

/** Explains the error codes of `listen` that a wrong address causes. */
function listenReason(code: string): string {
  switch (code) {
    case "EADDRNOTAVAIL":
      return "this host has no such address (EADDRNOTAVAIL)";
    case "ENOTFOUND":
      return "its name has no address (ENOTFOUND)";
    case "EACCES":
      return "permission denied (EACCES)";
    default:
      return code;
  }
}

/** The short name of a system error (`ECONNREFUSED`), for messages. */
export function systemCode(error: unknown): string {
  if (error instanceof Error) {
    const code = (error as { readonly code?: unknown }).code;
    return typeof code === "string" ? code : error.message.slice(0, 120);
  }
  return "unknown error";
}
