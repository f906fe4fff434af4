/**
 * Resolves simultaneous dials, so that both nodes keep the same single connection.
 *
 * The dialler sends hello once it has verified the peer's key, and the acceptor decides. The dial of the lower NodeId
 * wins once it has sent hello, so the higher node delays its answer until its own dial is answered. An established
 * connection wins over a new one only if both sides still have it: the acceptor names it, and the dialler may insist
 * that it is gone.
 */

/** The progress of this node's own dial to the peer. */
export type DialStage = "none" | "connecting" | "greeting" | "insisting";

/** What an acceptor knows when a hello arrives. */
export interface Meeting {
  /** This node's id sorts before the dialler's. */
  readonly localIsLower: boolean;
  readonly dial: DialStage;
  /** The connection in use, if there is one. */
  readonly live: undefined | { readonly dialledHere: boolean; readonly sameSession: boolean };
}

/**
 * - `welcome`: the newcomer becomes the connection; one in use is replaced, a dial under way is given up.
 * - `hold`: the answer waits for that of the own dial.
 * - `duplicate-pending`: the own dial will be the connection.
 * - `duplicate-live`: the one in use stays, unless the dialler insists.
 */
export type Settlement = "welcome" | "hold" | "duplicate-pending" | "duplicate-live";

/** Decides how to answer the hello of an inbound connection. */
export function settle(meeting: Meeting): Settlement {
  const { live, dial, localIsLower } = meeting;
  if (live !== undefined) {
    // A restarted peer has no connections, and a peer redials only after losing the connection that it dialled before.
    if (!live.sameSession || !live.dialledHere) return "welcome";
    return "duplicate-live";
  }
  switch (dial) {
    case "none":
    case "connecting":
      // This node's dial has not sent hello, so it can be cancelled without the peer having adopted it.
      return "welcome";
    case "greeting":
      return localIsLower ? "duplicate-pending" : "hold";
    case "insisting":
      return "hold";
  }
}
