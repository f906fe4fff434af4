/**
 * The supervisor process. The daemon starts it, and can restart without affecting it.
 *
 * Takes the JSON of {@link SupervisorOptions} as its argument, and prints `ready` once it listens.
 */
import { readFileSync, rmSync, statSync, writeFileSync, writeSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { unmountMemory } from "@revoada/utils/runtime";
import type { LogLimits } from "./log-file.ts";
import { lineReader, type SupervisorMessage, type SupervisorRequest } from "./protocol.ts";
import { RequestQueue } from "./request-queue.ts";
import { RefusedRequest } from "./run-keeper.ts";
import { Supervisor } from "./supervisor.ts";

export interface SupervisorOptions {
  /** The Unix socket. Access to it allows starting programs as any user. */
  readonly socket: string;
  /** Distinguishes the cgroups of several supervisors on one machine. */
  readonly instance: string;
  readonly logLimits: LogLimits;
  readonly controlGroups: boolean;
}

/** The supervisor exits after this long without programs and clients. */
const idleMs = 10_000;
/** It waits longer while it holds an exit code that no client has seen, such as that of a Job that finished during an upgrade. */
const unreportedIdleMs = 300_000;

/** A client with more unread events is disconnected, and resyncs when it reconnects. Answers do not count: it has asked for them. */
const maxUnreadEvents = 2_000;

const defaultGraceMs = 30_000;

const options = JSON.parse(process.argv[2] ?? "{}") as SupervisorOptions;
const clients = new Map<Socket, { unreadEvents: number }>();
let hasUnreportedExit = false;
let idleTimer: NodeJS.Timeout | undefined;

const supervisor = new Supervisor({
  instance: options.instance,
  logLimits: options.logLimits,
  mountInfo: process.platform === "linux" && options.controlGroups ? readFileSync("/proc/self/mountinfo", "utf8") : "",
  onEvent(record) {
    broadcast({ event: record });
    hasUnreportedExit ||= clients.size === 0 && record.cause === undefined;
    endWhenIdle();
  },
  onNotice(record) {
    broadcast({ notice: record });
  },
});
const requests = new RequestQueue(() => supervisor.isSessionOpen());

function send(client: Socket, message: SupervisorMessage, onWritten?: () => void): void {
  client.write(`${JSON.stringify(message)}\n`, onWritten);
}

function broadcast(message: SupervisorMessage): void {
  for (const [client, state] of clients) {
    if (++state.unreadEvents > maxUnreadEvents) client.destroy();
    else
      send(client, message, () => {
        state.unreadEvents--;
      });
  }
}

function endWhenIdle(): void {
  clearTimeout(idleTimer);
  if (clients.size > 0) return;
  idleTimer = setTimeout(
    () => {
      if (clients.size === 0 && supervisor.isIdle()) end();
    },
    hasUnreportedExit ? unreportedIdleMs : idleMs,
  );
}

let socketInode: number | undefined;

function end(): void {
  supervisor.close();
  try {
    // A newer supervisor may have replaced the socket.
    if (statSync(options.socket).ino === socketInode) rmSync(options.socket);
  } catch {
    // Already removed.
  }
  process.exit(0);
}

async function terminate(): Promise<void> {
  await supervisor.stopAll(defaultGraceMs);
  // A daemon that still runs starts the programs again, with the same volumes.
  if (clients.size === 0) await unmountMemory({ owner: options.instance });
}

async function answer(client: Socket, id: number, request: SupervisorRequest): Promise<void> {
  try {
    send(client, { id, result: (await supervisor.handle(request)) ?? null });
    if (request.verb === "shutdown") client.end(end);
  } catch (error) {
    const code = error instanceof RefusedRequest ? error.code : "RUNTIME_START_FAILED";
    send(client, { id, error: { code, message: error instanceof Error ? error.message : String(error) } });
  }
}

const server = createServer((client) => {
  clients.set(client, { unreadEvents: 0 });
  hasUnreportedExit = false;
  const read = lineReader((message) => {
    const { id, ...request } = message as { readonly id: number } & SupervisorRequest;
    requests.add(request.verb, () => void answer(client, id, request));
  });
  client.on("data", (chunk: Buffer) => {
    try {
      read(chunk);
    } catch {
      client.destroy();
    }
  });
  client.on("error", () => client.destroy());
  client.on("close", () => {
    clients.delete(client);
    endWhenIdle();
  });
});

try {
  // The supervisor enforces session deadlines, so the OOM killer should spare it. Programs reset the score.
  writeFileSync("/proc/self/oom_score_adj", "-999");
} catch {
  // Requires root.
}
for (const signal of ["SIGINT", "SIGHUP", "SIGPIPE"] as const) process.on(signal, () => undefined);
// Stops programs gracefully when the machine shuts down.
process.on("SIGTERM", () => void terminate().finally(end));

await supervisor.killLeftovers();
rmSync(options.socket, { force: true });
process.umask(0o077);
server.listen(options.socket, () => {
  process.umask(0o022);
  socketInode = statSync(options.socket).ino;
  // Descriptor 1 stays open. Otherwise a client would get it, and libuv never closes descriptors 0 to 2.
  writeSync(1, "ready\n");
  endWhenIdle();
});
