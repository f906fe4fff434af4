import type { NodeId, StoreId } from "@revoada/fabric";

/**
 * Rules that decide which process may vote as a replica.
 *
 * A *run* is one start of a process on a data directory. It has a random id and the previous run's number plus one. A copy of the
 * directory lacks the later runs, so a peer that remembers one of them detects the copy. A peer that receives messages from two
 * sessions at the same time detects a duplicate process.
 *
 * A process that cannot record a new run, as on a full disk, continues the last one.
 *
 * A replica requests admission from its peers before it participates:
 *
 * - It is refused while another session of it is active, because only that process knows all the votes it has cast.
 * - If its directory lacks entries that it had acknowledged, it may not vote until a leader has refilled it.
 * - If there is a leader, only the leader decides, so that two followers cannot each admit a different copy.
 * - A follower's grant is provisional until it hears that run participate, because the others may have refused it.
 */
export interface Run {
  readonly number: number;
  readonly id: string;
}

/** What a replica reports when it requests admission, and periodically afterwards. */
export interface RunClaim {
  readonly storeId: StoreId;
  readonly run: Run;
  /** The id of the run before it. Empty for the first one, and for one that is continued because a new one could not be recorded. */
  readonly previousId: string;
  /** The last entry of its log. */
  readonly lastIndex: number;
  /** Entries that are durable there and known to be committed: no later run may have fewer. */
  readonly heldIndex: number;
  /** `asking`: not yet admitted. `refilling`: not admitted, and known to be outdated. `admitted`: participating. */
  readonly stage: "asking" | "refilling" | "admitted";
}

export type RunAnswer =
  | { readonly verdict: "granted"; readonly byLeader: boolean }
  /** The data directory is older than the replica's last known state. A new claim needs a run above `newestRun`. */
  | { readonly verdict: "outdated"; readonly newestRun: number }
  /** Another process runs under the same identity. */
  | { readonly verdict: "duplicate" }
  /** Another process was heard a moment ago; it may be the one that has just ended. */
  | { readonly verdict: "wait" }
  | { readonly verdict: "ask"; readonly leader: NodeId };

/** The persisted record of a peer's run. */
export interface RememberedRun {
  readonly id: NodeId;
  readonly storeId: StoreId;
  readonly run: Run;
  readonly heldIndex: number;
}

/** The state of the replica that answers a claim. */
export interface RunWitness {
  readonly nowMs: number;
  readonly isLeader: boolean;
  /** A leader that was heard within an election timeout. */
  readonly leader: NodeId | undefined;
  /** On a leader: what the asking replica has acknowledged in this term. */
  readonly matchIndex: number;
}

interface Known {
  readonly id: NodeId;
  readonly storeId: StoreId;
  run: Run | undefined;
  heldIndex: number;
  session: string | undefined;
  heardMs: number;
  /** Its connection was closed from there since it was heard: its process has probably ended. */
  closed: boolean;
  /** Set until `run` is seen to participate. `previous` is the last run that did. */
  provisional: { readonly previous: Run | undefined } | undefined;
  /** Sessions that a later one has replaced. */
  retired: readonly string[];
  asking: { readonly session: string; readonly sinceMs: number } | undefined;
}

/** Most replicas that are remembered, so that made-up stores cannot fill the memory. */
const maxKnown = 4096;
const maxRetired = 16;
/** Election timeouts of silence after which a session counts as ended. */
const aliveTimeouts = 4;
/** How often, in election timeouts, a replica that takes part repeats its claim. */
export const renewTimeouts = 20;
/** Election timeouts after which a peer that sends no claims is accepted again, as an older release. */
const forgetTimeouts = 400;

/** Tracks the runs of the other replicas. */
export class RunRegister {
  readonly #aliveMs: number;
  readonly #renewedMs: number;
  readonly #forgetMs: number;
  readonly #known = new Map<string, Known>();

  constructor(electionTimeoutMs: number, remembered: readonly RememberedRun[] = []) {
    this.#aliveMs = aliveTimeouts * electionTimeoutMs;
    this.#renewedMs = 1.5 * renewTimeouts * electionTimeoutMs;
    this.#forgetMs = forgetTimeouts * electionTimeoutMs;
    for (const { id, storeId, run, heldIndex } of remembered) {
      const known = this.#find(id, storeId);
      if (known !== undefined) Object.assign(known, { run, heldIndex });
    }
  }

  /** The records to persist. */
  remembered(): readonly RememberedRun[] {
    return [...this.#known.values()].flatMap(({ id, storeId, run, heldIndex }) =>
      run === undefined ? [] : [{ id, storeId, run, heldIndex }],
    );
  }

  /** Records a message. Returns false if it must be dropped, because another process of that replica is admitted. */
  hear(from: NodeId, storeId: StoreId, session: string | undefined, nowMs: number): boolean {
    if (session === undefined) return true;
    const known = this.#find(from, storeId);
    if (known === undefined) return true;
    if (known.session !== undefined && known.session !== session) {
      if (known.retired.includes(session)) return false;
      if (known.run !== undefined && nowMs - known.heardMs < this.#forgetMs) return false;
      known.run = undefined;
    }
    known.session = session;
    known.heardMs = nowMs;
    known.closed = false;
    known.provisional = undefined;
    return true;
  }

  /** The kernel of a peer has closed its connection. */
  closed(peer: NodeId): void {
    for (const known of this.#known.values()) if (known.id === peer) known.closed = true;
  }

  /** Answers a claim, and remembers it where it is granted. */
  answer(from: NodeId, session: string | undefined, claim: RunClaim, witness: RunWitness): RunAnswer {
    const known = this.#find(from, claim.storeId);
    const { nowMs, isLeader, leader } = witness;
    const granted: RunAnswer = { verdict: "granted", byLeader: isLeader };
    if (known === undefined) return granted;
    const isOther = session !== undefined && known.session !== undefined && known.session !== session;
    if (session !== undefined && known.retired.includes(session)) return { verdict: "duplicate" };
    const asks = claim.stage !== "admitted";
    if (asks && leader !== undefined && leader !== from && !isLeader) return { verdict: "ask", leader };
    // Without a leader voters send little: the last claim may be the latest message.
    const aliveMs = asks && !isLeader && !known.closed ? this.#renewedMs : this.#aliveMs;
    // A process that participates overrides a provisional grant.
    const overridden = asks ? undefined : known.provisional;
    if (isOther && overridden === undefined && nowMs - known.heardMs < aliveMs)
      return this.#handleSecondProcess(known, session, nowMs);
    const newest = overridden === undefined ? known.run : overridden.previous;
    const isNew = known.run?.id !== claim.run.id;
    const heldIndex = Math.max(witness.matchIndex, known.heldIndex);
    const isContinued = !isNew && claim.stage === "asking" && known.session !== session;
    const isOld = isContinued
      ? claim.run.number < (known.run?.number ?? 0) || claim.lastIndex < heldIndex
      : isNew && newest?.id !== claim.run.id && isOutdated(claim, newest, heldIndex);
    if (isOld) return { verdict: "outdated", newestRun: known.run?.number ?? 0 };
    if (!asks || isLeader) known.provisional = undefined;
    else if (isNew || isContinued) known.provisional ??= { previous: known.run };
    if (isOther) known.retired = [...known.retired, known.session as string].slice(-maxRetired);
    known.asking = undefined;
    known.run = claim.run;
    known.heldIndex = Math.max(known.heldIndex, claim.heldIndex);
    known.session = session;
    known.heardMs = nowMs;
    known.closed = false;
    return granted;
  }

  /**
   * The second process is a duplicate only if the first is still heard well after its claim. Before that, it may be a
   * restart.
   */
  #handleSecondProcess(known: Known, session: string, nowMs: number): RunAnswer {
    if (known.asking?.session !== session) known.asking = { session, sinceMs: nowMs };
    return { verdict: known.heardMs - known.asking.sinceMs > this.#aliveMs ? "duplicate" : "wait" };
  }

  #find(id: NodeId, storeId: StoreId): Known | undefined {
    const key = `${id}/${storeId}`;
    const found = this.#known.get(key);
    if (found !== undefined || this.#known.size >= maxKnown) return found;
    const made: Known = {
      ...{ id, storeId, run: undefined, heldIndex: 0, session: undefined, heardMs: -Infinity },
      ...{ closed: false, provisional: undefined, retired: [], asking: undefined },
    };
    this.#known.set(key, made);
    return made;
  }
}

/** True if a replica started from a data directory older than its last known state. */
function isOutdated(claim: RunClaim, newest: Run | undefined, heldIndex: number): boolean {
  const { run, stage } = claim;
  if (newest !== undefined && run.number <= newest.number) return true;
  // A replica that knows that its directory is old, or was admitted already, only needs a new number.
  if (stage !== "asking") return false;
  const namesPrevious = claim.previousId !== "" && newest !== undefined && run.number === newest.number + 1;
  if (namesPrevious && claim.previousId !== newest.id) return true;
  return claim.lastIndex < heldIndex;
}
