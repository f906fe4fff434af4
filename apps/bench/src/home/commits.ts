/** What a cluster has committed, read from a voter's write-ahead log. */
import { inspectWal } from "@revoada/consensus-raft";
import { nodeDisk } from "@revoada/fabric/node";

/** An envelope has two bytes. The command of the catalog in it is a CBOR array of its version, its kind and its fields. */
const envelopeBytes = 2;
const compactionKind = 2;

/** The entries of a stretch of the log. */
export interface Commits {
  /** The number of those that a cluster without app checks commits too, by their cause. */
  readonly routine: ReadonlyMap<string, number>;
  /** The readable parts of each other one. */
  readonly others: readonly string[];
}

function routineCauseOf(payload: Buffer): string | undefined {
  if (payload.length === envelopeBytes) return "comparisons of the replicas";
  if (payload[envelopeBytes + 2] === compactionKind) return "compactions";
  if (payload.includes("kube-node-lease")) return "the Leases of Nodes";
  return payload.includes("StandbyVolume") ? "standby copies" : undefined;
}

/** Those after the index `after`, up to `last`. Rejects if the log no longer has them all. */
export async function commitsBetween(dataDirectory: string, after: number, last: number): Promise<Commits> {
  const payloads = new Map<number, Buffer>();
  await inspectWal(nodeDisk(dataDirectory), {
    onRecord: (record) => {
      if (record.type === "entry" && record.index > after && record.index <= last)
        payloads.set(record.index, Buffer.from(record.payload));
    },
  });
  if (payloads.size !== last - after) throw new Error(`the log has ${payloads.size} of ${last - after} entries`);
  const routine = new Map<string, number>();
  const others: string[] = [];
  for (const payload of payloads.values()) {
    const cause = routineCauseOf(payload);
    if (cause === undefined)
      others.push(
        payload
          .toString("latin1")
          .replaceAll(/[^ -~]+/g, " ")
          .slice(0, 200),
      );
    else routine.set(cause, (routine.get(cause) ?? 0) + 1);
  }
  return { routine, others };
}
