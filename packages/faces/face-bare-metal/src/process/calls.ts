/** Requests from the API and the controller to the worker of a process, on whichever node it runs. */
import { buffer } from "node:stream/consumers";
import type { ServedFaceContext } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import type { Channel } from "../config/process-config.ts";
import type { Log } from "../log-file.ts";
import { podNamespace, type Process } from "../objects.ts";

export type WorkerCall =
  | { readonly verb: "signal"; readonly signal: string }
  | { readonly verb: "stdin"; readonly text: string }
  /** Returns once the event listener has said READY. */
  | { readonly verb: "ready" }
  /** Answers with the listener's result. */
  | { readonly verb: "event"; readonly text: string }
  | { readonly verb: "size" | "clear"; readonly channel: Channel }
  | { readonly verb: "read"; readonly channel: Channel; readonly offset: number; readonly length: number }
  | { readonly verb: "follow"; readonly channel: Channel; readonly backlogBytes: number };

const callTimeoutMs = 30_000;

/** Keeps a request within the agent's limit of 128 KiB even if JSON escapes every character. */
export const maxCallTextLength: number = 16 * 1024;

/** Splits a text into pieces that fit into a request. */
export function splitText(text: string): string[] {
  return text.match(new RegExp(`.{1,${maxCallTextLength}}`, "gsu")) ?? [];
}

export type Caller = Pick<ServedFaceContext, "agents" | "nodes" | "clock" | "signal">;

/** Calls that wait for the process end with the caller's signal. All others have a deadline. */
async function* stream(caller: Caller, process: Process, call: WorkerCall): AsyncGenerator<Uint8Array> {
  if (["follow", "ready", "event"].includes(call.verb)) return yield* exchange(caller, process, call);
  const deadline = new AbortController();
  const cancel = caller.clock.schedule(callTimeoutMs, () =>
    deadline.abort(new Error(`the ${call.verb} request timed out`)),
  );
  try {
    yield* exchange({ ...caller, signal: AbortSignal.any([caller.signal, deadline.signal]) }, process, call);
  } finally {
    cancel();
  }
}

async function* exchange(
  { agents, nodes, signal }: Caller,
  { status }: Process,
  call: WorkerCall,
): AsyncGenerator<Uint8Array> {
  const node = nodes.list().find(({ name }) => name === status.placement?.node);
  if (node === undefined || status.placement === undefined)
    throw new Error(status.waiting ?? "the process has no node");
  const pod = { namespace: podNamespace, name: status.placement.pod };
  const user = { name: "system:supervisor", groups: [] };
  const answer = await agents.open(node.id, { verb: "worker", pod, request: JSON.stringify(call) }, { user, signal });
  const close = (): void => void answer[Symbol.asyncDispose]().then(undefined, ignore("the stream is abandoned"));
  signal.addEventListener("abort", close);
  try {
    signal.throwIfAborted();
    for await (const { channel, bytes } of answer.receive()) if (channel === "stdout") yield bytes;
    signal.throwIfAborted();
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}

export async function callWorker(caller: Caller, process: Process, call: WorkerCall): Promise<string> {
  return (await buffer(stream(caller, process, call))).toString();
}

export function processLog(caller: Caller, process: Process, channel: Channel): Log {
  return {
    size: async () => Number(await callWorker(caller, process, { verb: "size", channel })),
    clear: async () => {
      await callWorker(caller, process, { verb: "clear", channel });
    },
    read: (offset, length) => stream(caller, process, { verb: "read", channel, offset, length }),
    follow: (backlogBytes, signal) => stream({ ...caller, signal }, process, { verb: "follow", channel, backlogBytes }),
  };
}
