import { carriedError, encodeWire, FaceProtocolError, OutcomeUnknownError } from "@revoada/control/internal";
import type { Messenger, NodeId } from "@revoada/fabric";
import { ReplicaPool } from "@revoada/utils";
import { FaceNoReplicaError } from "../errors.ts";
import { faceProtocol, openMessage } from "./messages.ts";

/** The faces of the replicas. `onResources` is called with the resource count of each response. */
export function facePool(
  transport: Messenger,
  replicas: () => readonly NodeId[],
  onResources: (count: number) => void,
): ReplicaPool<unknown> {
  return new ReplicaPool({
    transport,
    replicas,
    protocol: faceProtocol,
    encode: (verb, parameters) => encodeWire([verb, parameters]),
    decode(bytes) {
      const { type, rest } = openMessage(bytes);
      if (type === "error") {
        const error = carriedError(rest);
        if (error === undefined) throw new FaceProtocolError("an error without code");
        return { type, error };
      }
      if (type !== "answer" && type !== "item" && type !== "end")
        throw new FaceProtocolError("a message of an unknown type");
      const [resources, value] = rest;
      if (typeof resources !== "number" || !Number.isSafeInteger(resources) || resources < 0)
        throw new FaceProtocolError("no count of resources");
      onResources(resources);
      return { type, value };
    },
    mayFailOver: ({ code, retryable }, isWrite) => code === "FACE_NOT_RUNNING" || (!isWrite && retryable),
    release: (stream) => void stream.close().catch(() => stream.abort()),
    violation: (what) => new FaceProtocolError(what),
    noReplica: (tried, cause) => new FaceNoReplicaError(tried, { cause }),
    outcomeUnknown: (verb, cause) => new OutcomeUnknownError(verb, { cause }),
  });
}
