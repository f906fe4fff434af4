import { FabricError, type NodeId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";

/** A topology whose smallest shape cannot hold the voters that the strategy asks for. */
export class TopologyTooSmallError extends FabricError {
  constructor(topology: string, minNodes: number, voters: number) {
    super(
      "TOPOLOGY_TOO_SMALL_FOR_QUORUM",
      `topology ${topology} starts with ${minNodes} node${minNodes === 1 ? "" : "s"}, but the strategy has ${voters} voters: ` +
        (minNodes === 1 ? "choose strategy solo too" : "raise the number of nodes, or choose another strategy"),
    );
  }
}

/** A face that promises operator signatures over a strategy that does not ask for them. */
export class SignaturePromiseError extends FabricError {
  constructor(face: string, strategy: string) {
    super(
      "FACE_SIGNATURE_PROMISE_UNMET",
      `face ${face} needs operator signatures, and strategy ${strategy} does not require them`,
    );
  }
}

/** A quorum of one under a topology that needs several nodes. */
export class StandaloneTopologyError extends FabricError {
  constructor(strategy: string, topology: string) {
    super(
      "CLUSTER_STANDALONE_TOPOLOGY",
      `strategy ${strategy} has one voter and needs a topology that starts with one node, such as solo, not ${topology}`,
    );
  }
}

export class ClusterAlreadyStartedError extends FabricError {
  constructor(id: string) {
    super("CLUSTER_ALREADY_STARTED", `cluster ${id} is already started`);
  }
}

export class ClusterNotStartedError extends FabricError {
  constructor(id: string) {
    super("CLUSTER_NOT_STARTED", `cluster ${id} is not started`);
  }
}

/** A builder without a required part; the message names the first missing one. */
export class ClusterIncompleteError extends FabricError {
  readonly missing: string;

  constructor(missing: string) {
    super("CLUSTER_INCOMPLETE", `the cluster has no ${missing}`);
    this.missing = missing;
  }
}

/** A protocol for which no face is registered. */
export class UnknownFaceError extends FabricError {
  constructor(protocol: string, known: readonly string[]) {
    super(
      "FACE_UNKNOWN_PROTOCOL",
      `no face speaks ${JSON.stringify(protocol)} (registered: ${known.join(", ") || "none"})`,
    );
  }
}

/** The declaration that a node was given is not the one that its cluster has committed. */
export class DeclarationMismatchError extends FabricError {
  constructor(given: string, committed: string) {
    super("CLUSTER_DECLARATION_MISMATCH", `the cluster is ${committed}, but this node was started with ${given}`);
  }
}

/** Operator keys in genesis under a strategy that asks for no operator's signature, or none under one that does. */
export class OperatorKeysError extends FabricError {
  constructor(strategy: string, keys: number) {
    super(
      "CLUSTER_OPERATOR_KEYS",
      keys === 0
        ? `strategy ${strategy} requires operator signatures, and genesis names no operator key`
        : `genesis names ${keys} operator keys, and strategy ${strategy} does not require their signatures`,
    );
  }
}

/** A command whose kind or version this build does not know. A replica stops here: skipping it would make it another machine. */
export class NewerCommandError extends FabricError {
  constructor(what: string) {
    super("RAFT_NEWER_COMMAND", `the log holds ${what}, which this version does not know`);
  }
}

/** A snapshot that is damaged, of another cluster, or of a newer version. */
export class SnapshotInvalidError extends FabricError {
  constructor(message: string) {
    super("CLUSTER_SNAPSHOT_INVALID", message);
  }
}

/** The answer to every join that is refused, the same for all from outside. */
export class JoinRefusedError extends FabricError {
  constructor(message = "the cluster refused this node", options: { readonly retryable?: boolean } = {}) {
    super("JOIN_REFUSED", message, options);
  }
}

/** For a message that does not know the node's directory. `revoada reset` never chooses that of the service by itself. */
export const toResetService =
  "To reset a service, run: systemctl stop revoada && revoada reset --data-dir /var/lib/revoada";

/** None of the nodes that the token names could be reached. */
export class JoinUnreachableError extends FabricError {
  constructor(tried: readonly string[], cause: unknown) {
    const remedy = "open that TCP port to this machine, or make a new token if the addresses are out of date";
    super("JOIN_UNREACHABLE", `no node of the cluster answered (tried ${tried.join(", ") || "nobody"}): ${remedy}`, {
      retryable: true,
      cause,
    });
  }
}

/** A replicated command that was committed and refused by the machine; nothing changed. The code is the machine's. */
export class CommandRefusedError extends FabricError {}

/** A refusal that a later attempt, or another leader, may not repeat. */
export function refusedForNow(code: string, message: string): CommandRefusedError {
  return new CommandRefusedError(code, message, { retryable: true });
}

/** An archived segment that reads back differently or does not verify. No blocks were dropped. */
export class ArchiveBrokenError extends FabricError {
  constructor(place: string, name: string, why: string) {
    super("CHAIN_ARCHIVE_BROKEN", `${name} in ${place}: ${why}`);
  }
}

/** An archive name that is invalid or already holds other content. Nothing was written. */
export class ArchiveExistsError extends FabricError {
  constructor(place: string, name: string, why: string) {
    super("CHAIN_ARCHIVE_EXISTS", `${name} in ${place} ${why}`);
  }
}

/** This node no longer holds the duty that it writes for. Nothing was written. */
export class DutyLostError extends FabricError {
  constructor(duty: string, why: string) {
    super("DUTY_LOST", `duty ${duty} is no longer held here: ${why}`);
  }
}

/** A seal that too few voters signed. */
export class SealIncompleteError extends FabricError {
  constructor(height: number, signed: readonly NodeId[], needed: number) {
    super(
      "CHAIN_SEAL_INCOMPLETE",
      `height ${height} has ${signed.length} of ${needed} signatures (${signed.map(shortId).join(", ")})`,
      {
        retryable: true,
      },
    );
  }
}

/** A node may not have the name that it asks for. Retryable if it may later. */
export class NameTakenError extends FabricError {
  constructor(why: string, retryable = false) {
    super("CLUSTER_NAME_TAKEN", why, { retryable });
  }
}

/** A member whose name a new node has taken over, or that was removed while it was dead. */
export class NameLostError extends FabricError {
  constructor(name: string, cause: "takeover" | "removal" = "takeover") {
    super(
      "CLUSTER_NAME_LOST",
      cause === "removal"
        ? `node ${name} was removed while it was dead`
        : `another machine took the name ${name} over while this node was dead`,
    );
  }
}

/** A node whose release is too old to run beside this one. Nothing was changed. */
export class ReleaseTooOldError extends FabricError {
  constructor(who: string, requiredVersion: number) {
    super(
      "CLUSTER_RELEASE_TOO_OLD",
      `${who} runs a release before 0.${requiredVersion}.0: upgrade it to that one first, or stop all nodes and upgrade them at once`,
    );
  }
}
