// Logs and files of allocations. The runtime keeps the logs; they appear under `alloc/logs` as one file per stream.
import { posix } from "node:path";
import { json } from "node:stream/consumers";
import { isFabricError } from "@revoada/fabric";
import { own } from "../decode.ts";
import { ApiError, fail, quote } from "../errors.ts";
import type { Request, Routes } from "../http/request.ts";
import { objectName } from "../names.ts";
import { type Allocation, hasEnded } from "../state/records.ts";
import { isoTime, toMs } from "../time.ts";
import type { FileInfo } from "../worker/calls.ts";
import { askWorker, outputOf, podNameOf } from "./agent-calls.ts";
import { targetAllocation } from "./allocations.ts";

interface Log {
  readonly task: string;
  readonly stream: "stdout" | "stderr";
}

const logDirectory = "alloc/logs";
const cleanPath = (path: string): string => posix.join(".", path, ".");
const pathOf = ({ task, stream }: Log): string => `${logDirectory}/${task}.${stream}.0`;

function logsOf({ TaskStates }: Allocation): readonly Log[] {
  const started = Object.entries(TaskStates ?? {}).filter(([, { StartedAt }]) => StartedAt !== null);
  return started.flatMap(([task]): Log[] => [
    { task, stream: "stderr" },
    { task, stream: "stdout" },
  ]);
}

/** Waits for a run of the task that started after `sinceMs`. Returns its start, or undefined if there will be none. */
async function nextRunMs(
  { api: { store }, signal }: Request,
  { ID }: Allocation,
  task: string,
  sinceMs: number,
): Promise<number | undefined> {
  while (!signal.aborted) {
    const query = store.query();
    const allocation = query.get("allocations", ID);
    const state = allocation?.TaskStates?.[task];
    const startedMs = Date.parse(state?.StartedAt ?? "");
    if (startedMs > sinceMs) return startedMs;
    if (allocation === undefined || hasEnded(allocation) || state?.State === "dead") break;
    await store.changed(query, signal);
  }
  return undefined;
}

/** The output of all kept runs of a task. With `follow`, also of the runs to come. */
async function* readLog(
  request: Request,
  allocation: Allocation,
  { task, stream }: Log,
  follow: boolean,
): AsyncGenerator<Uint8Array> {
  const call = { verb: "logs", pod: podNameOf(allocation), container: objectName(task), stream, follow } as const;
  let startedMs: number | undefined = Date.parse(allocation.TaskStates?.[task]?.StartedAt ?? "");
  for (let allRuns = true; startedMs !== undefined; allRuns = false) {
    try {
      yield* outputOf(request, allocation.NodeID, { ...call, allRuns });
    } catch (error) {
      if (!isFabricError(error, "AGENT_NOT_RUNNING")) throw error;
    }
    startedMs = follow ? await nextRunMs(request, allocation, task, startedMs) : undefined;
  }
}

async function* slice(chunks: AsyncIterable<Uint8Array>, start: number, end = Infinity): AsyncGenerator<Uint8Array> {
  let position = 0;
  for await (const chunk of chunks) {
    if (position + chunk.length > start)
      yield chunk.subarray(Math.max(0, start - position), Math.min(chunk.length, end - position));
    position += chunk.length;
    if (position >= end) return;
  }
}

/** A file of an allocation, or one of its logs. */
class AllocationFile {
  readonly path: string;
  readonly #request: Request;
  readonly #allocation: Allocation;
  readonly #log: Log | undefined;

  constructor(request: Request, allocation: Allocation, path: string) {
    this.path = path;
    this.#request = request;
    this.#allocation = allocation;
    this.#log = logsOf(allocation).find((log) => pathOf(log) === cleanPath(path));
  }

  async stat(): Promise<FileInfo> {
    if (this.#log === undefined)
      return (await json(askWorker(this.#request, this.#allocation, { verb: "stat", path: this.path }))) as FileInfo;
    let Size = 0;
    for await (const chunk of this.read(0)) Size += chunk.length;
    return {
      Name: posix.basename(this.path),
      IsDir: false,
      Size,
      FileMode: "-rw-r--r--",
      ModTime: isoTime(toMs(this.#allocation.ModifyTime)),
      ContentType: "text/plain; charset=utf-8",
    };
  }

  read(offset: number, follow = false): AsyncIterable<Uint8Array> {
    if (this.#log === undefined)
      return askWorker(this.#request, this.#allocation, { verb: "read", path: this.path, offset, follow });
    return slice(readLog(this.#request, this.#allocation, this.#log, follow), offset);
  }
}

function requestedFile(request: Request): AllocationFile {
  const path = request.param("path") || fail(400, "must provide a file name");
  return new AllocationFile(request, targetAllocation(request, "read-fs"), path);
}

function offsetOf(request: Request): number {
  return request.number("offset", "error parsing offset: strconv.ParseInt") ?? 0;
}

/** The command line sends -1 for no limit. */
function limitOf(request: Request): number {
  if (request.param("limit") === "-1") return Infinity;
  return request.number("limit", "error parsing limit: strconv.ParseInt") || Infinity;
}

async function sendAll(request: Request, chunks: AsyncIterable<Uint8Array | string>, isLive = false): Promise<void> {
  const isJson = request.path.includes("/logs/") && !request.flag("plain");
  request.response
    .setHeader("Content-Type", isJson ? "application/json" : "text/plain; charset=utf-8")
    .setHeader("X-Content-Type-Options", "nosniff");
  if (isLive) {
    request.response.flushHeaders();
    request.audit();
  }
  for await (const chunk of chunks) await request.send(chunk);
}

async function* frames(file: AllocationFile, start: number, follow: boolean): AsyncGenerator<string> {
  let Offset = start;
  for await (const chunk of file.read(start, follow)) {
    Offset += chunk.length;
    yield JSON.stringify({ Data: chunk.toBase64(), File: file.path, Offset });
  }
}

async function streamFile(request: Request, file: AllocationFile, follow: boolean): Promise<void> {
  const origin = request.param("origin") || "start";
  if (origin !== "start" && origin !== "end") fail(400, "origin must be start or end");
  const start = origin === "start" ? offsetOf(request) : Math.max(0, (await file.stat()).Size - offsetOf(request));
  await sendAll(request, request.flag("plain") ? file.read(start, follow) : frames(file, start, follow), follow);
}

function streamLog(request: Request): Promise<void> {
  const task = request.param("task") || fail(400, "must provide task name");
  const stream = request.param("type");
  if (stream !== "stdout" && stream !== "stderr") fail(400, "must provide log type (stdout/stderr)");
  const allocation = targetAllocation(request, "read-logs", "read-fs");
  const state =
    allocation.TaskStates && (own(allocation.TaskStates, task) ?? fail(400, `unknown task name ${quote(task)}`));
  if (!state?.StartedAt) fail(404, `task ${quote(task)} not started yet. No logs available`);
  return streamFile(request, new AllocationFile(request, allocation, pathOf({ task, stream })), request.flag("follow"));
}

async function list(request: Request): Promise<readonly FileInfo[]> {
  const allocation = targetAllocation(request, "read-fs");
  const path = request.param("path") || "/";
  const logs = cleanPath(path) === logDirectory ? logsOf(allocation) : [];
  const files = (await json(askWorker(request, allocation, { verb: "ls", path }))) as FileInfo[];
  for (const log of logs) files.push(await new AllocationFile(request, allocation, pathOf(log)).stat());
  return files;
}

/** Nomad reports a file that it cannot read with status 200 and the error as the body. Its clients call `stat` first. */
async function cat(request: Request): Promise<void> {
  const file = requestedFile(request);
  try {
    await sendAll(request, file.read(0));
  } catch (error) {
    throw error instanceof ApiError ? new ApiError(200, error.message) : error;
  }
}

export const fileRoutes: Routes = {
  "GET /v1/client/fs/logs/*": streamLog,
  "GET /v1/client/fs/ls/*": list,
  "GET /v1/client/fs/stat/*": (request) => requestedFile(request).stat(),
  "GET /v1/client/fs/cat/*": cat,
  "GET /v1/client/fs/readat/*": (request) =>
    sendAll(request, slice(requestedFile(request).read(offsetOf(request)), 0, limitOf(request))),
  "GET /v1/client/fs/stream/*": async (request) => {
    const file = requestedFile(request);
    await file.stat();
    await streamFile(request, file, request.flag("follow", true));
  },
};
