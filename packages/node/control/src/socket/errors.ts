import { FabricError } from "@revoada/fabric";
import { describeValue } from "@revoada/fabric/internal";

/** No daemon answers at the socket. */
export class ControlUnreachableError extends FabricError {
  readonly path: string;

  constructor(path: string, reason: string, options: { readonly cause?: unknown } = {}) {
    super("CONTROL_UNREACHABLE", `no node answers at ${JSON.stringify(path)}: ${reason}`, {
      ...options,
      retryable: true,
    });
    this.path = path;
  }
}

/** The path does not fit into a socket's address. */
export class ControlPathTooLongError extends FabricError {
  constructor(path: string, bytes: number, limit: number) {
    super(
      "CONTROL_PATH_TOO_LONG",
      `socket path ${describeValue(path)} has ${bytes} bytes, at most ${limit} are possible`,
    );
  }
}

/** A process serves the socket already. */
export class ControlInUseError extends FabricError {
  constructor(path: string) {
    super("CONTROL_IN_USE", `another process serves ${JSON.stringify(path)}`);
  }
}

/** The path is unusable, or holds a file that is not a socket. */
export class ControlPathUnusableError extends FabricError {
  constructor(path: string, reason: string, options: { readonly cause?: unknown } = {}) {
    super("CONTROL_PATH_UNUSABLE", `cannot create a socket at ${JSON.stringify(path)}: ${reason}`, options);
  }
}

/** The connection closed. The outcome of pending calls is unknown. */
export class ControlClosedError extends FabricError {
  constructor(what: string, options: { readonly retryable?: boolean; readonly cause?: unknown } = {}) {
    super("CONTROL_CLOSED", what, options);
  }
}

/** No answer within the deadline. */
export class ControlTimeoutError extends FabricError {
  constructor(method: string, timeoutMs: number) {
    super("CONTROL_TIMEOUT", `${method} was not answered within ${timeoutMs} ms`);
  }
}

/** The method is not registered. */
export class ControlUnknownMethodError extends FabricError {
  constructor(method: string, known: readonly string[]) {
    super("CONTROL_UNKNOWN_METHOD", `no method ${describeValue(method)}, there are ${known.join(", ")}`);
  }
}

/** The method is already registered. */
export class ControlDuplicateMethodError extends FabricError {
  constructor(method: string) {
    super("CONTROL_DUPLICATE_METHOD", `method ${describeValue(method)} is registered already`);
  }
}

/** A streaming method was called as a unary one. */
export class ControlStreamingMethodError extends FabricError {
  constructor(method: string) {
    super("CONTROL_STREAMING_METHOD", `method ${describeValue(method)} answers with a stream`);
  }
}

/** The limit of connections, calls or queued writes is reached. The call had no effect and can be retried. */
export class ControlBusyError extends FabricError {
  constructor(what: string, limit: number) {
    super("CONTROL_BUSY", `the node is busy, try again: at most ${limit} ${what} at a time`, { retryable: true });
  }
}

/** A message that does not fit into a frame; it was not sent. */
export class ControlTooLargeError extends FabricError {
  constructor(bytes: number, limit: number) {
    super("CONTROL_TOO_LARGE", `a message of ${bytes} bytes exceeds the control socket's limit of ${limit}`);
  }
}

/** The other side does not speak this protocol, or another version of it. */
export class ControlProtocolError extends FabricError {
  constructor(reason: string, options: { readonly cause?: unknown } = {}) {
    super("CONTROL_PROTOCOL", `control protocol violation: ${reason}`, options);
  }
}

/** A method failed unexpectedly. The node logs the cause. */
export class ControlInternalError extends FabricError {
  constructor(method: string) {
    super("CONTROL_INTERNAL", `method ${describeValue(method)} failed; see the node's log`);
  }
}
