/** The output of `--json`. Times are monotonic milliseconds. */
export interface DemonstrationResult {
  readonly nodes: number;
  /** From the start of the first process until every daemon answers. The others start once the founder has written its token. */
  readonly startedMs: number;
  /** From then to the whole formation. */
  readonly formingMs: number;
  /** The sum of the two. */
  readonly formedMs: number;
  /** Resources of the manifests that were applied and read back from every node. */
  readonly applied: number;
  readonly acknowledgedWrites: number;
  /** Acknowledged writes that were missing from a replica at the end. */
  readonly lostWrites: number;
  readonly unknownWrites: number;
  /** From the leader's SIGKILL to the first acknowledgement of a write that began after it. */
  readonly writeBackMs: number;
  /** From the leader's SIGKILL to three living masters that vote, sealed. */
  readonly reformedMs: number;
  /** The node that replaced the dead master. */
  readonly promoted: string;
  /** From the victim's restart to its replica being level with the leader's. */
  readonly victimCaughtUpMs: number;
  /** Failover after a simulated power loss. */
  readonly workloads: {
    /** The replicas of the web server. */
    readonly replicas: number;
    /** From the loss until the replica was no longer listed as ready. */
    readonly noticedMs: number;
    /** From the loss to the first answer of its replacement. */
    readonly replacedMs: number;
    /** Requests that failed during the failover. None is retried. */
    readonly failedRequests: number;
    /** From the loss to the singleton's first write on another machine. */
    readonly singletonReplacedMs: number;
    /** How long two copies of it ran at once. */
    readonly singletonOverlapMs: number;
  };
  readonly chain: { readonly blocks: number; readonly sealed: number; readonly verified: boolean };
  /** One per replica, all at the same applied index. */
  readonly stateHashes: readonly string[];
  readonly ok: boolean;
}

/** Receives progress messages. */
export interface Progress {
  step(text: string): void;
  done(text: string): void;
  note(text: string): void;
}

interface TimelineEntry {
  readonly atMs: number;
  readonly text: string;
}

/** Records the steps with their times since the start. */
export class Timeline implements Progress {
  readonly entries: TimelineEntry[] = [];
  readonly #startMs = performance.now();
  readonly #print: (line: string) => void;

  constructor(print: (line: string) => void) {
    this.#print = print;
  }

  elapsedMs(): number {
    return performance.now() - this.#startMs;
  }

  step(text: string): void {
    this.#print(`${this.#stamp()}  … ${text}`);
  }

  done(text: string): void {
    this.entries.push({ atMs: this.elapsedMs(), text });
    this.#print(`${this.#stamp()}  ✓ ${text}`);
  }

  note(text: string): void {
    this.#print(`             ${text}`);
  }

  #stamp(): string {
    return `${(this.elapsedMs() / 1000).toFixed(2).padStart(7)} s`;
  }
}

/** The final report as text. */
export function summarize(result: DemonstrationResult, timeline: Timeline): string {
  const lines = ["", "What happened"];
  for (const { atMs, text } of timeline.entries) lines.push(`  ${(atMs / 1000).toFixed(2).padStart(6)} s  ${text}`);
  const facts: readonly (readonly [string, string])[] = [
    ["start-up → five daemons answer", `${Math.round(result.startedMs)} ms`],
    ["five daemons answer → one formation", `${Math.round(result.formingMs)} ms`],
    ["leader killed → next write acknowledged", `${Math.round(result.writeBackMs)} ms`],
    [
      "leader killed → formation whole again",
      `${Math.round(result.reformedMs)} ms (${result.promoted.slice(0, 12)} was promoted)`,
    ],
    ["victim restarted → caught up", `${Math.round(result.victimCaughtUpMs)} ms`],
    [
      "machine lost → web server replaced",
      `${Math.round(result.workloads.replacedMs)} ms (noticed after ${Math.round(result.workloads.noticedMs)} ms, ${result.workloads.failedRequests} requests failed)`,
    ],
    [
      "machine lost → singleton replaced",
      `${(result.workloads.singletonReplacedMs / 1000).toFixed(1)} s, ${result.workloads.singletonOverlapMs === 0 ? "never two at once" : `TWO AT ONCE for ${result.workloads.singletonOverlapMs} ms`}`,
    ],
    [
      "writes",
      `${result.acknowledgedWrites} acknowledged, ${result.lostWrites} lost, ${result.unknownWrites} of unknown outcome`,
    ],
    [
      "state hashes",
      `${result.stateHashes.length} replicas, ${new Set(result.stateHashes).size === 1 ? "all equal" : "DIFFERENT"}`,
    ],
    [
      "chain",
      `${result.chain.blocks} blocks, sealed up to ${result.chain.sealed}, ${result.chain.verified ? "verified offline" : "NOT VERIFIED"}`,
    ],
  ];
  lines.push("", "Figures");
  for (const [name, value] of facts) lines.push(`  ${name.padEnd(42)} ${value}`);
  return `${lines.join("\n")}\n`;
}

/** To a tenth of a millisecond. */
export function round(milliseconds: number): number {
  return Math.round(milliseconds * 10) / 10;
}
