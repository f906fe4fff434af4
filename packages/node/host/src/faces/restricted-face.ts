import { FabricError, type Face, isFabricError, type ResourceSelector } from "@revoada/fabric";
import { formatResourceRef, NodeRestrictedError } from "@revoada/fabric/internal";

function refusal(action: string): () => never {
  return () => {
    throw new NodeRestrictedError(action);
  };
}

/**
 * The native face of a restricted node's command line. `face` is over the node's view of the catalog, which enforces the limits. This turns what would
 * look like an empty list or a missing resource into a refusal, and leaves all writing to the agent.
 */
export function restrictedFace(face: Face, listableKinds: ReadonlySet<string | undefined>): Face {
  const requireListable = ({ kind }: ResourceSelector): void => {
    if (!listableKinds.has(kind))
      throw new NodeRestrictedError(kind === undefined ? "list all kinds" : `list resources of the kind ${kind}`);
  };
  const useLeases = refusal("use leases");
  return {
    manifest: face.manifest,
    leases: {
      supported: face.leases.supported,
      grant: useLeases,
      keepAlive: useLeases,
      revoke: useLeases,
      timeToLive: useLeases,
      list: useLeases,
      resources: useLeases,
    },
    isRunning: () => face.isRunning(),
    start: () => face.start(),
    shutdown: () => face.shutdown(),
    [Symbol.asyncDispose]: () => face[Symbol.asyncDispose](),
    counts: () => face.counts(),
    apply: refusal("change resources"),
    delete: refusal("delete resources"),
    snapshot: refusal("save a snapshot"),
    async restore(chunks) {
      // A refusal in the middle of an upload would look like a lost answer.
      for await (const _chunk of chunks);
      throw new NodeRestrictedError("restore a snapshot");
    },
    async get(ref, options) {
      if (ref.kind === "Secret") throw new NodeRestrictedError(`show ${formatResourceRef(ref)}`);
      try {
        return await face.get(ref, options);
      } catch (error) {
        if (ref.kind !== "Pod" || !isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) throw error;
        throw new FabricError(error.code, `${error.message} on this node; use a master for the pods of other nodes`);
      }
    },
    list(selector, options) {
      requireListable(selector);
      return face.list(selector, options);
    },
    watch(selector, options) {
      requireListable(selector);
      return face.watch(selector, options);
    },
  };
}
