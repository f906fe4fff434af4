import { createServer, type Server, type Socket } from "node:net";
import type { Clock, Face, Logger } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { waitAtMost } from "@revoada/utils";
import { ControlBusyError } from "./errors.ts";
import { FramedSocket, type FramedSocketEvents } from "./framed-socket.ts";
import type { ControlRegistry } from "./registry.ts";
import { type Call, type CallObserver, Session } from "./session.ts";
import { listenAt } from "./socket-path.ts";
import { WorkSlices } from "./work-slices.ts";
import { WriteGate } from "./write-gate.ts";

export interface ControlServerOptions {
  /** The socket's path. Its directory must exist and should be private. */
  readonly path: string;
  /** Returns the current face. Its errors are passed to the caller. */
  readonly face: () => Face;
  readonly control: ControlRegistry;
  readonly logger: Logger;
  /** Called as each call arrives, before its parameters are checked. */
  readonly onCall?: ((method: string, parameters: unknown) => CallObserver | undefined) | undefined;
  /** Default: the system clock. */
  readonly clock?: Clock;
}

/** A listening control socket. */
export interface ControlServer extends AsyncDisposable {
  readonly path: string;
  /** Connections that are open. */
  connections(): number;
  /** Stops accepting, ends streams, waits up to a second for pending calls, and removes the socket. */
  shutdown(): Promise<void>;
}

const maxConnections = 1_024;
const greetingTimeoutMs = 10_000;
const graceMs = 1_000;

/**
 * Serves a node to programs of the same user on the same host, over a unix socket of mode 0600: the verbs of its face, and the methods
 * of its registry.
 *
 * Rejects with `CONTROL_PATH_TOO_LONG`, `CONTROL_IN_USE` where a process serves the path, `CONTROL_PATH_UNUSABLE` where it cannot. A
 * caller that breaks the protocol is cut off; frames, calls, connections and what waits on a stream are bounded.
 */
export async function controlServer(options: ControlServerOptions): Promise<ControlServer> {
  const server = new SocketServer(options);
  await server.listen();
  return server;
}

class SocketServer implements ControlServer {
  readonly path: string;
  readonly #options: ControlServerOptions;
  readonly #clock: Clock;
  readonly #server: Server;
  readonly #slices: WorkSlices;
  /** Separate from those of requests, so that writes cannot starve the watches that report them. */
  readonly #streamSlices: WorkSlices;
  readonly #writes: WriteGate<Call>;
  readonly #open = new Map<FramedSocket, Session>();
  #shutdown: Promise<void> | undefined;

  constructor(options: ControlServerOptions) {
    this.path = options.path;
    this.#options = options;
    this.#clock = options.clock ?? systemClock();
    this.#streamSlices = new WorkSlices(this.#clock);
    this.#slices = new WorkSlices(this.#clock);
    this.#writes = new WriteGate(this.#clock, this.#slices);
    this.#server = createServer((socket) => this.#accept(socket));
  }

  async listen(): Promise<void> {
    await listenAt(this.#server, this.path);
    this.#server.on("error", (error) =>
      this.#options.logger.error("the control socket failed", { path: this.path, error }),
    );
  }

  connections(): number {
    return this.#open.size;
  }

  shutdown(): Promise<void> {
    this.#shutdown ??= this.#finish();
    return this.#shutdown;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.shutdown();
  }

  #accept(socket: Socket): void {
    const { logger } = this.#options;
    if (this.#open.size >= maxConnections || this.#shutdown !== undefined) {
      logger.warn("control connection refused", {
        reason: new ControlBusyError("connections", maxConnections).message,
      });
      socket.on("error", () => {});
      socket.destroy();
      return;
    }
    const events: FramedSocketEvents = {
      onGreeting: () => cancelTimeout(),
      onFrame: (frame) => session.take(frame),
      onClosed: (error) => {
        cancelTimeout();
        this.#open.delete(framed);
        session.abandon();
        if (error !== undefined) logger.warn("control connection failed", { error });
      },
    };
    const framed = new FramedSocket(socket, events, this.#slices);
    const session = new Session(this.#options, framed, this.#writes, this.#streamSlices);
    const cancelTimeout = this.#clock.schedule(greetingTimeoutMs, () => framed.destroy());
    this.#open.set(framed, session);
  }

  async #finish(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    const answered = Promise.all([...this.#open].map(([framed, session]) => this.#finishOne(framed, session)));
    // A hanging method must not block the shutdown.
    await waitAtMost(graceMs, Promise.all([answered, closed]), { clock: this.#clock });
    for (const framed of this.#open.keys()) framed.destroy();
    await closed;
  }

  async #finishOne(framed: FramedSocket, session: Session): Promise<void> {
    await session.finish();
    framed.end();
  }
}
