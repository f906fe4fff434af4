// Calls to the agent of the node that runs an allocation.
import { type AgentCall, type AgentStream, isFabricError, type PodName } from "@revoada/fabric";
import { fail, quote } from "../errors.ts";
import type { Request } from "../http/request.ts";
import type { Allocation } from "../state/records.ts";
import type { WorkerCall } from "../worker/calls.ts";
import { memberId } from "./nodes.ts";

export function podNameOf({ Namespace, podName, ID }: Allocation): PodName {
  return { namespace: Namespace, name: podName, uid: ID };
}

/** Opens a call that ends with the request. The request must already be authorized. */
export async function openCall(request: Request, nodeId: string, call: AgentCall): Promise<AgentStream> {
  const { signal, rights, api } = request;
  const user = { name: `nomad:${rights.token?.AccessorID ?? "anonymous"}`, groups: [] };
  try {
    const stream = await api.context.agents.open(memberId(request, nodeId), call, { user, signal });
    const close = async (): Promise<void> => {
      signal.removeEventListener("abort", onAbort);
      await stream[Symbol.asyncDispose]();
    };
    const onAbort = (): void => void close();
    signal.addEventListener("abort", onAbort);
    if (signal.aborted) await close();
    return { send: (frame) => stream.send(frame), receive: () => stream.receive(), [Symbol.asyncDispose]: close };
  } catch (error) {
    if (isFabricError(error, "AGENT_POD_NOT_FOUND")) fail(404, `Unknown allocation ${quote(request.id)}`);
    throw error;
  }
}

export async function* outputOf(request: Request, nodeId: string, call: AgentCall): AsyncGenerator<Uint8Array> {
  const stream = await openCall(request, nodeId, call);
  try {
    for await (const { channel, bytes } of stream.receive()) {
      if (call.verb === "worker" && channel === "stderr") {
        const message = Buffer.from(bytes).toString();
        fail(message.includes("no such file") ? 404 : 500, message);
      }
      if (channel !== "exit") yield bytes;
    }
  } finally {
    await stream[Symbol.asyncDispose]();
  }
}

export function askWorker(request: Request, allocation: Allocation, call: WorkerCall): AsyncGenerator<Uint8Array> {
  return outputOf(request, allocation.NodeID, {
    verb: "worker",
    pod: podNameOf(allocation),
    request: JSON.stringify(call),
  });
}
