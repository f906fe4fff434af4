import type { Consensus, Duty, Face } from "@revoada/fabric";
import { refusedForNow } from "../errors.ts";

/** These duties only publish that another part of the node works, so there is nothing to stop. */
const nothing: AsyncDisposable = { async [Symbol.asyncDispose]() {} };

/** How long a new master may take to catch up before it tries again. */
const levelTimeoutMs = 30_000;

/** `api`: this master's face answers. Nodes without a replica ask these masters first. */
export function apiDuty(face: () => Face): Duty {
  return {
    name: "api",
    kind: "everywhere-on-masters",
    async start() {
      const { manifest } = face();
      if (!face().isRunning()) throw refusedForNow("FACE_NOT_RUNNING", `the face ${manifest.face.name} does not run`);
      return nothing;
    },
  };
}

/** `store`: this master holds the replicated state, at least as of when it first published this duty. */
export function storeDuty(consensus: Consensus<Uint8Array, Uint8Array>): Duty {
  return {
    name: "store",
    kind: "everywhere-on-masters",
    async start({ signal }) {
      await consensus.readBarrier({ signal, timeoutMs: levelTimeoutMs });
      return nothing;
    },
  };
}
