import { isFabricError } from "../errors.ts";
import type { Clock } from "../seams/clock.ts";
import type { SpaceRange } from "../seams/key-space.ts";
import { RangeIndex } from "../util/range-index.ts";
import { sleep } from "../util/wait.ts";
import type { SpaceChanges } from "./answers.ts";
import { encodeSpaceRequest, type SpaceRequest } from "./requests.ts";

type ChangesRequest = Extract<SpaceRequest, { type: "changes" }>;

interface WatchSource {
  readonly clock: Clock;
  /** The highest revision in any answer so far. */
  newest(): number;
  ask(request: ChangesRequest): Promise<SpaceChanges>;
}

/** A watch, as its group sees it. */
export interface GroupMember {
  readonly range: SpaceRange;
  /** The revisions from `first` to `last` may have changed its range. */
  touch(first: number, last: number): void;
  /** It is to report progress once it has delivered `revision`. */
  oweProgress(revision: number): void;
  fail(error: unknown): void;
}

const retryMs = 250;
/** The least time between reports of progress that nobody asked for. Each wakes all watches. */
const unaskedProgressMs = 30_000;
const noEvents = {
  type: "changes",
  range: { key: new Uint8Array(0) },
  from: Number.MAX_SAFE_INTEGER,
  place: 0,
  previous: false,
} as const;

/**
 * The watches of one client. A single request waits at the replica, and learns which ranges each commit touched. Only the watches of those ranges wake
 * and read their events. So the others cost nothing, and are not left behind by a compaction.
 */
export class WatchGroup {
  /** The members know of every change up to this revision. */
  revision = 0;
  readonly #source: WatchSource;
  readonly #members = new Set<GroupMember>();
  readonly #byRange = new RangeIndex<GroupMember>();
  readonly #reads = new Map<string, Promise<SpaceChanges | undefined>>();
  /** The members that asked for progress, until a request for the replica's revision is sent for them. */
  readonly #asking = new Set<GroupMember>();
  #isAsking = false;
  #isFollowing = false;

  constructor(source: WatchSource) {
    this.#source = source;
  }

  /** The highest revision in any answer to this client; 0 before the first. */
  get newest(): number {
    return this.#source.newest();
  }

  add(member: GroupMember): void {
    this.#members.add(member);
    this.#byRange.add(member.range, member);
    member.touch(0, this.revision);
    if (!this.#isFollowing) void this.#follow();
  }

  delete(member: GroupMember): void {
    this.#asking.delete(member);
    if (this.#members.delete(member)) this.#byRange.delete(member.range, member);
  }

  /** Undefined if it has to be repeated. Watches of the same range wake together, and share the answer. */
  read(request: ChangesRequest): Promise<SpaceChanges | undefined> {
    const name = encodeSpaceRequest(request).toHex();
    let answer = this.#reads.get(name);
    if (answer === undefined) {
      answer = this.#ask(request).finally(() => this.#reads.delete(name));
      this.#reads.set(name, answer);
    }
    return answer;
  }

  requestProgress(member: GroupMember): void {
    this.#asking.add(member);
    if (!this.#isAsking) void this.#answerProgress();
  }

  async #answerProgress(): Promise<void> {
    this.#isAsking = true;
    try {
      while (this.#asking.size > 0) {
        const members = [...this.#asking];
        this.#asking.clear();
        const least = this.#source.newest();
        let current: number | undefined;
        while (this.#members.size > 0 && (current === undefined || this.revision < current)) {
          const revision = await this.#advance(current ?? least);
          if (revision !== undefined) current ??= Math.max(least, revision);
        }
        for (const member of members) member.oweProgress(this.revision);
      }
    } catch (error) {
      this.#fail(error);
    }
    this.#isAsking = false;
  }

  /** A request to a peer cannot be withdrawn. So the last one is left to run out, and serves the watches that begin meanwhile. */
  async #follow(): Promise<void> {
    const { clock } = this.#source;
    let reported: { readonly revision: number; readonly atMs: number } | undefined;
    this.#isFollowing = true;
    try {
      while (this.#members.size > 0) {
        await this.#advance(this.revision + 1);
        const now = { revision: this.revision, atMs: clock.monotonicMs() };
        reported ??= now;
        if (now.revision === reported.revision || now.atMs - reported.atMs < unaskedProgressMs) continue;
        reported = now;
        for (const member of this.#members) member.oweProgress(this.revision);
      }
    } catch (error) {
      this.#fail(error);
    }
    this.#isFollowing = false;
  }

  /** Waits for the replica to reach `until`, and tells the members what has changed. Resolves with the replica's revision, if it answered. */
  async #advance(until: number): Promise<number | undefined> {
    const answer = await this.#ask({ ...noEvents, until, touchedAfter: this.revision });
    if (answer === undefined) return undefined;
    const { touched, revision } = answer;
    const first = this.revision + 1;
    const last = touched?.through ?? revision;
    if (last < first) return revision;
    this.revision = last;
    const members = touched === undefined ? this.#members : this.#byRange.overlapping(touched.ranges);
    for (const member of members) member.touch(first, last);
    return revision;
  }

  async #ask(request: ChangesRequest): Promise<SpaceChanges | undefined> {
    try {
      return await this.#source.ask(request);
    } catch (error) {
      if (!isFabricError(error) || !error.retryable) throw error;
      if (this.#members.size > 0) await sleep(retryMs, this.#source);
      return undefined;
    }
  }

  #fail(error: unknown): void {
    for (const member of this.#members) member.fail(error);
  }
}
