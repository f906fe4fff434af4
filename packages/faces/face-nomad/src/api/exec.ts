// `nomad alloc exec` and `nomad action`: JSON messages over a WebSocket.
import { on, once } from "node:events";
import { constants } from "node:os";
import type { AgentFrame, AgentStream } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { type WebSocket, WebSocketServer } from "ws";
import { base64, flag, integer, optional, own, struct, text, texts } from "../decode.ts";
import { ApiError, fail, quote } from "../errors.ts";
import type { Request, Routes } from "../http/request.ts";
import { findGroup } from "../job/spec.ts";
import type { Task } from "../job/types.ts";
import { objectName, scoped } from "../names.ts";
import type { Allocation } from "../state/records.ts";
import type { CommandExit } from "../worker/calls.ts";
import { openCall, podNameOf } from "./agent-calls.ts";
import { targetAllocation } from "./allocations.ts";

type Messages = AsyncIterableIterator<Buffer[], undefined>;

const handshakeMs = 10_000;
const frameBytes = 32_768;
const closeCodes = { normal: 1000, refused: 1008, failed: 1011 };
/** The limit of the WebSocket protocol is 123 bytes. */
const maxReasonBytes = 120;

const input = struct({
  stdin: struct({ data: base64, close: flag }),
  tty_size: optional(struct({ width: integer, height: integer })),
});

async function forwardInput(messages: Messages, stream: AgentStream): Promise<void> {
  for await (const [message] of messages) {
    const { stdin, tty_size } = input(JSON.parse(String(message)), "");
    const bytes = Buffer.from(stdin.data, "base64");
    if (tty_size !== null) await stream.send({ channel: "resize", bytes: Buffer.from(JSON.stringify(tty_size)) });
    for (let offset = 0; offset < bytes.length; offset += frameBytes)
      await stream.send({ channel: "stdin", bytes: bytes.subarray(offset, offset + frameBytes) });
    if (stdin.close) await stream.send({ channel: "stdin", bytes: new Uint8Array() });
  }
}

function messagesOf({ channel, bytes }: AgentFrame): readonly object[] {
  if (channel !== "exit") return [{ [channel]: { data: bytes.toBase64() } }];
  const { code, signal, error } = JSON.parse(Buffer.from(bytes).toString()) as CommandExit;
  if (error !== undefined) fail(500, error);
  const exitCode = code ?? 128 + constants.signals[signal ?? "SIGKILL"];
  return [
    { stdout: { close: true } },
    { stderr: { close: true } },
    { exited: true, result: exitCode === 0 ? {} : { exit_code: exitCode } },
  ];
}

/** What a session runs. Asked once the caller's token is known. */
interface Target {
  readonly allocation: () => Allocation;
  readonly command: (task: Task) => readonly string[];
}

function start(request: Request, target: Target): Promise<AgentStream> {
  const allocation = target.allocation();
  const name = request.param("task") || fail(400, "must provide task name");
  const group = findGroup(request.api.store.state.get("versions", allocation.versionId), allocation.TaskGroup);
  const task = group?.Tasks.find(({ Name }) => Name === name) ?? fail(400, `unknown task name ${quote(name)}`);
  // Processes see the node's file system.
  if (task.Driver !== "docker") request.rights.requireIn(allocation.Namespace, "alloc-node-exec");
  const command = target.command(task);
  if (command.length === 0) fail(400, "command is not present");
  if (own(allocation.TaskStates ?? {}, name)?.State !== "running") fail(404, `task ${quote(name)} is not running.`);
  return openCall(request, allocation.NodeID, {
    verb: "exec",
    pod: podNameOf(allocation),
    container: objectName(name),
    command,
    stdin: true,
    tty: request.flag("tty"),
  });
}

async function session(request: Request, socket: WebSocket, target: Target): Promise<void> {
  const messages = on(socket, "message", { close: ["close"], highWaterMark: 8 }) as Messages;
  try {
    if (request.flag("ws_handshake")) {
      // Browsers cannot set headers on a WebSocket, so they send the token first.
      const cancel = request.api.context.clock.schedule(handshakeMs, () => socket.terminate());
      const { value: [first] = [] } = await messages.next().finally(cancel);
      request.secret = struct({ auth_token: text })(JSON.parse(String(first)), "").auth_token || request.secret;
    }
    const stream = await start(request, target);
    request.audit(101);
    forwardInput(messages, stream).catch((error: unknown) => {
      // A command may exit before it has read its input. Only a malformed message ends the session.
      if (error instanceof SyntaxError || error instanceof ApiError)
        socket.close(closeCodes.refused, "malformed message");
    });
    for await (const frame of stream.receive())
      for (const message of messagesOf(frame))
        await new Promise((resolve) => socket.send(JSON.stringify(message), resolve));
    socket.close(closeCodes.normal);
  } catch (error) {
    request.audit(error instanceof ApiError ? error.status : 500);
    socket.close(
      error instanceof ApiError && error.status < 500 ? closeCodes.refused : closeCodes.failed,
      Buffer.from(messageOf(error)).toString("utf8", 0, maxReasonBytes),
    );
  }
}

function commandOf(request: Request): readonly string[] {
  try {
    return texts(JSON.parse(request.param("command")), "command");
  } catch (error) {
    return fail(500, `failed to marshal command into json: ${messageOf(error)}`);
  }
}

async function upgrade(request: Request, target: Target): Promise<void> {
  const { message, signal } = request;
  if (message.headers.upgrade === undefined) fail(400, "Bad Request");
  new WebSocketServer({ noServer: true, maxPayload: 1024 * 1024 }).handleUpgrade(
    message,
    message.socket,
    Buffer.alloc(0),
    (socket) => {
      socket.on("error", () => socket.terminate());
      void session(request, socket, target);
    },
  );
  if (!signal.aborted) await once(signal, "abort");
  // The client left before the command was known to run.
  request.audit(499);
}

function actionTarget(request: Request): Target {
  return {
    allocation: () => {
      request.rights.requireIn(request.namespace, "alloc-exec");
      const id = request.param("allocID") || fail(400, "must provide a valid alloc id");
      const allocations = request.api.store.state.by("allocations", "job", scoped(request.namespace, request.id));
      return allocations.find(({ ID }) => ID === id) ?? fail(404, `Unknown allocation ${quote(id)}`);
    },
    command: ({ Name, Actions = [] }) => {
      const name = request.param("action");
      const action = Actions.find((one) => one.Name === name) ?? fail(400, `action ${name} not found in task ${Name}`);
      return [action.Command, ...action.Args];
    },
  };
}

export const execRoutes: Routes = {
  "GET /v1/client/allocation/*/exec": (request) => {
    const command = commandOf(request);
    return upgrade(request, { allocation: () => targetAllocation(request, "alloc-exec"), command: () => command });
  },
  "GET /v1/job/*/action": (request) => upgrade(request, actionTarget(request)),
};
