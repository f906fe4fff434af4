import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { type Clock, PodRuntimeError, type PodRuntimeErrorCode } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import type { SupervisorOptions } from "../../supervisor/main.ts";
import {
  lineReader,
  type RunRecord,
  type SupervisorHello,
  type SupervisorMessage,
  type SupervisorRequest,
} from "../../supervisor/protocol.ts";

/** Includes the time to kill the processes left by a previous supervisor. */
const startTimeoutMs = 15_000;

/** The back-off of reconnects. */
const firstRetryMs = 20;
const lastRetryMs = 5_000;

/** A small heap suffices: the supervisor mostly copies output to files. */
const nodeFlags = ["--max-semi-space-size=1", "--max-old-space-size=64", "--disable-warning=ExperimentalWarning"];

interface Waiting {
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

class ConnectionLost extends PodRuntimeError {
  constructor() {
    super("RUNTIME_UNAVAILABLE", "the connection to the supervisor was lost");
  }
}

export interface SupervisorListener {
  /** Called when a run exits, and with undefined after a reconnect, when exits may have been missed. */
  onExit(record: RunRecord | undefined): void;
  /** Called when the record of a running program changes. */
  onNotice(record: RunRecord): void;
}

/** The connection to a node's supervisor. Starts the supervisor if none is running. */
export class SupervisorClient implements AsyncDisposable {
  readonly #options: SupervisorOptions & { readonly errorLog: string };
  readonly #clock: Clock;
  readonly #listener: SupervisorListener;
  readonly #waiting = new Map<number, Waiting>();
  #connection: Promise<Socket> | undefined;
  #lastList: Promise<unknown> = Promise.resolve();
  #nextList: Promise<readonly RunRecord[]> | undefined;
  #nextId = 1;
  #isClosed = false;
  #cancelRetry: () => void = () => undefined;

  constructor(options: SupervisorOptions & { readonly errorLog: string }, clock: Clock, listener: SupervisorListener) {
    this.#options = options;
    this.#clock = clock;
    this.#listener = listener;
  }

  hello(): Promise<SupervisorHello> {
    return this.request<SupervisorHello>({ verb: "hello" });
  }

  /** All runs, as of some time after the call. Callers that wait for an earlier list share the next one. */
  list(): Promise<readonly RunRecord[]> {
    this.#nextList ??= this.#lastList.then(() => {
      this.#nextList = undefined;
      return this.request<readonly RunRecord[]>({ verb: "list" });
    });
    this.#lastList = this.#nextList.catch(ignore("its callers get the error"));
    return this.#nextList;
  }

  /** Retries once after a lost connection, so a request may arrive twice. */
  async request<Result = void>(request: SupervisorRequest): Promise<Result> {
    try {
      return await this.#ask<Result>(request);
    } catch (error) {
      if (!(error instanceof ConnectionLost) || this.#isClosed) throw error;
      return this.#ask<Result>(request);
    }
  }

  async #ask<Result>(request: SupervisorRequest): Promise<Result> {
    if (this.#isClosed) throw new PodRuntimeError("RUNTIME_UNAVAILABLE", "the runtime is closed");
    const socket = await this.#connected();
    const id = this.#nextId;
    this.#nextId += 1;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve: (result) => resolve(result as Result), reject });
      socket.write(`${JSON.stringify({ ...request, id })}\n`);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#cancelRetry();
    const socket = await this.#connection?.catch(ignore("there is no connection to close"));
    socket?.destroy();
  }

  #connected(): Promise<Socket> {
    this.#connection ??= this.#open().catch((error: unknown) => {
      this.#connection = undefined;
      throw new PodRuntimeError("RUNTIME_UNAVAILABLE", `the supervisor cannot be reached: ${String(error)}`, {
        cause: error,
      });
    });
    return this.#connection;
  }

  async #open(): Promise<Socket> {
    const socket = await connectTo(this.#options.socket).catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT" && error.code !== "ECONNREFUSED") throw error;
      await this.#startSupervisor();
      return connectTo(this.#options.socket);
    });
    const read = lineReader((message) => this.#take(message as SupervisorMessage));
    socket.on("data", read);
    socket.on("error", () => socket.destroy());
    socket.on("close", () => this.#lost());
    return socket;
  }

  #take(message: SupervisorMessage): void {
    if ("event" in message) return this.#listener.onExit(message.event);
    if ("notice" in message) return this.#listener.onNotice(message.notice);
    const waiting = this.#waiting.get(message.id);
    this.#waiting.delete(message.id);
    if ("error" in message) {
      const { code, message: text } = message.error;
      waiting?.reject(new PodRuntimeError(code as PodRuntimeErrorCode, text));
    } else waiting?.resolve(message.result);
  }

  #lost(): void {
    this.#connection = undefined;
    for (const waiting of this.#waiting.values()) waiting.reject(new ConnectionLost());
    this.#waiting.clear();
    this.#reconnect(firstRetryMs);
  }

  /** Reconnects eagerly, so that exits are noticed without a request. */
  #reconnect(delayMs: number): void {
    if (this.#isClosed) return;
    this.#cancelRetry = this.#clock.schedule(delayMs, () => {
      this.#connected().then(
        () => this.#listener.onExit(undefined),
        () => this.#reconnect(Math.min(2 * delayMs, lastRetryMs)),
      );
    });
  }

  async #startSupervisor(): Promise<void> {
    const { errorLog, ...options } = this.#options;
    const isSource = import.meta.url.endsWith(".ts");
    const main = isSource ? "../../supervisor/main.ts" : "../../supervisor/main.js";
    const conditions = isSource ? ["--conditions=@revoada/source"] : [];
    const errors = openSync(errorLog, "a", 0o600);
    try {
      const child = spawn(
        process.execPath,
        [...nodeFlags, ...conditions, fileURLToPath(new URL(main, import.meta.url)), JSON.stringify(options)],
        { cwd: "/", detached: true, env: { PATH: process.env["PATH"] }, stdio: ["ignore", "pipe", errors] },
      );
      child.unref();
      await new Promise<void>((resolve, reject) => {
        const cancel = this.#clock.schedule(startTimeoutMs, () => reject(new Error("it did not start in time")));
        child.once("error", reject);
        child.once("exit", (code) => reject(new Error(`it ended with code ${code}; see ${errorLog}`)));
        child.stdout?.once("data", () => {
          cancel();
          resolve();
        });
      });
      child.stdout?.destroy();
    } finally {
      closeSync(errors);
    }
  }
}

/** A supervisor that dies resets the connections that it has not accepted. The second attempt tells whether it is gone. */
function connectTo(path: string): Promise<Socket> {
  return connectOnce(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "ECONNRESET") throw error;
    return connectOnce(path);
  });
}

function connectOnce(path: string): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(path);
    socket.once("error", reject);
    socket.once("connect", () => {
      socket.off("error", reject);
      resolve(socket);
    });
  });
}
