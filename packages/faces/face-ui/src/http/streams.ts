import { once } from "node:events";
import type { ServerResponse } from "node:http";
import type { ServedFaceContext } from "@revoada/fabric";
import { messageOf, sleep, waitAtMost } from "@revoada/utils";
import type { Message, Row } from "../protocol.ts";
import type { Observer } from "../view/observer.ts";
import type { UserView } from "../view/user-view.ts";
import { Refusal } from "./refusal.ts";

/** How often a quiet stream checks its user's credential and rights, and sends a sign of life. */
const beatMs = 1000;
const minPauseMs = 100;
const maxPauseMs = 1000;
const drainMs = 30_000;
const tailLines = 500;
/** Output passes through the thread that runs Raft, and a forgotten window follows it for hours. Small frames count as larger ones. */
const maxBytesPerBeat = 512 * 1024;
const minFrameBytes = 512;

/** An authenticated request. */
export interface Viewer {
  /** Its signal aborts when the response has ended. */
  readonly context: ServedFaceContext;
  readonly response: ServerResponse;
  readonly observer: Observer;
  /** Checks the session again, and returns the user's current rights. */
  view(): Promise<UserView>;
  /** Records that the request was accepted, and sends the head of the response. */
  accept(type: string): void;
}

async function send({ response, context }: Viewer, message: Message): Promise<void> {
  const { signal } = context;
  if (response.writableEnded || response.write(`${JSON.stringify(message)}\n`)) return;
  if ((await waitAtMost(drainMs, once(response, "drain", { signal }), context)) === undefined) response.destroy();
}

/** Returns a function that gives the rows that have changed since its last call. */
function differ(): (tables: object) => Message {
  const sent = new Map<string, ReadonlyMap<string, { readonly row: Row; readonly json: string }>>();
  return (tables) => {
    const changes = Object.entries(tables as Record<string, readonly Row[]>).flatMap(([name, rows]) => {
      const before = sent.get(name);
      const now = new Map(
        rows.map((row) => {
          const known = before?.get(row.id);
          return [row.id, known?.row === row ? known : { row, json: JSON.stringify(row) }];
        }),
      );
      sent.set(name, now);
      const put = rows.filter(({ id }) => before?.get(id)?.json !== now.get(id)?.json);
      const gone = [...(before?.keys() ?? [])].filter((id) => !now.has(id));
      return before === undefined || put.length + gone.length > 0 ? [[name, { put, gone }] as const] : [];
    });
    return changes.length === 0 ? {} : { tables: Object.fromEntries(changes) };
  };
}

/** Sends tables and then their changes. Nothing queues for a slow reader: it skips states. */
export async function streamTables(viewer: Viewer, read: (view: UserView) => object): Promise<void> {
  const { context, observer } = viewer;
  const changesOf = differ();
  viewer.accept("application/x-ndjson");
  while (!context.signal.aborted) {
    const view = await viewer.view();
    const version = observer.version;
    const startedMs = context.clock.monotonicMs();
    const message = changesOf(read(view));
    // The scheduler runs in this thread too, so costly updates are sent less often.
    const pauseMs = Math.min(maxPauseMs, minPauseMs + 9 * (context.clock.monotonicMs() - startedMs));
    await send(viewer, message);
    await sleep(pauseMs, context);
    for (let waitedMs = pauseMs; waitedMs < beatMs && observer.version === version; waitedMs += minPauseMs)
      await sleep(minPauseMs, context);
  }
}

/** Returns a function to call after each frame of output. It waits once a beat's share is used up. */
function pacer(viewer: Viewer): (bytes: number) => Promise<void> {
  const { clock } = viewer.context;
  let endMs = Number.NEGATIVE_INFINITY;
  let leftBytes = 0;
  return async (bytes) => {
    const nowMs = clock.monotonicMs();
    if (nowMs >= endMs || leftBytes <= 0) [endMs, leftBytes] = [nowMs + beatMs, maxBytesPerBeat];
    leftBytes -= Math.max(bytes, minFrameBytes);
    if (leftBytes > 0) return;
    await send(viewer, { isBehind: true });
    await sleep(endMs - nowMs, viewer.context);
  };
}

/** Sends the last lines of a container, and follows them until it exits. */
export async function streamLogs(viewer: Viewer, query: URLSearchParams): Promise<void> {
  const { agents, nodes, signal } = viewer.context;
  const id = query.get("pod") ?? "";
  const container = query.get("container") ?? "";
  const previous = query.has("previous");
  const denied = new Refusal(403, "The pod is gone, or your roles do not allow reading its logs.");
  const view = await viewer.view();
  const found = view.podWithLogs(id);
  if (found === undefined) throw denied;
  if (!found.row.containers.includes(container)) throw new Refusal(404, "The pod has no such container.");
  viewer.accept("application/x-ndjson");
  const node = nodes.list().find(({ name, isAlive }) => name === found.row.node && isAlive);
  if (node === undefined) throw new Refusal(503, "The logs are on a machine that does not answer.");

  const copy = async (): Promise<void> => {
    const pod = { namespace: found.ref.namespace ?? "", name: found.ref.name, ...(found.uid && { uid: found.uid }) };
    const call = { verb: "logs", pod, container, previous, follow: !previous, tailLines } as const;
    const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() };
    const pace = pacer(viewer);
    try {
      await using stream = await agents.open(node.id, call, { user: view.user, signal });
      for await (const { channel, bytes } of stream.receive()) {
        if (channel === "stdout" || channel === "stderr")
          await send(viewer, { text: decoders[channel].decode(bytes, { stream: true }) });
        await pace(bytes.length);
      }
    } catch (error) {
      throw new Refusal(503, `No logs: ${messageOf(error)}.`);
    }
  };
  const guard = async (): Promise<void> => {
    while (!signal.aborted) {
      if ((await viewer.view()).podWithLogs(id) === undefined) throw denied;
      await send(viewer, {});
      await sleep(beatMs, viewer.context);
    }
  };
  await Promise.race([copy(), guard()]);
}
