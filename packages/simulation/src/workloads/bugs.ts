import type { Patch } from "../consensus/mutations.ts";

/** A bug that is planted at its own line, to see that the world finds it. */
export interface WorkloadBug {
  readonly number: number;
  readonly title: string;
  /** The promises that it breaks: a run that fails for anything else has not found it. */
  readonly breaks: readonly string[];
  /** Files are below `packages`. */
  readonly patches: readonly Patch[];
}

const twice = ["never-twice"];

const bugs: readonly Omit<WorkloadBug, "number">[] = [
  {
    title: "a replacement does not wait for the end of the former pod",
    breaks: twice,
    patches: [
      {
        file: "workload/src/core/scheduler/singletons.ts",
        text: "if (claims.size < (this.#wanted.get(group) ?? 1)) return undefined;",
        replacement: "if (claims.size >= 0) return undefined;",
      },
    ],
  },
  {
    title: "a session that is still there counts as ended",
    breaks: twice,
    patches: [
      {
        file: "workload/src/core/engine/cluster-view.ts",
        text: "return view.areSessionsComplete && !view.sessions.has(node);",
        replacement: "return view.areSessionsComplete || !view.sessions.has(node);",
      },
      {
        file: "workload/src/driver/transaction.ts",
        text: "for (const [node, revision] of staged.sessions) compare.push(isAt(ownKey(sessionKey(node)), revision));",
        replacement: "void sessionKey;",
      },
    ],
  },
  {
    title: "the claim of a pod that was deleted by force is given up while its node may run it",
    breaks: twice,
    patches: [
      {
        file: "workload/src/core/controllers/nodes/lost-pods.ts",
        text: "  if (!hasSessionEnded(view, node)) return;\n",
        replacement: "",
      },
      {
        file: "workload/src/core/controllers/nodes/lost-pods.ts",
        text: "    plan.expectSession(node, undefined);\n    plan.release(uid);",
        replacement: "    plan.release(uid);",
      },
    ],
  },
  {
    title: "an agent gives up a claim before the program has ended",
    breaks: twice,
    patches: [
      {
        file: "workload/src/agent/pod-worker.ts",
        text: "  async #remove(): Promise<void> {\n",
        replacement: "  async #remove(): Promise<void> {\n    await this.#releaseClaim();\n",
      },
    ],
  },
  {
    title: "claims that a restored backup brought back count at once",
    breaks: twice,
    patches: [
      {
        file: "workload/src/agent/node-session.ts",
        text: "if (claim.modRevision <= (epoch?.modRevision ?? 0))",
        replacement: "if (claim.modRevision < 0 && epoch !== undefined)",
      },
    ],
  },
  {
    title: "after a restored backup nobody waits for what it does not know of",
    breaks: twice,
    patches: [
      {
        file: "workload/src/driver/epoch.ts",
        text: "isRestored: epoch.modRevision === activation?.modRevision",
        replacement: "isRestored: activation === undefined",
      },
    ],
  },
  {
    title: "at the session's deadline programs get as long as they like",
    breaks: twice,
    patches: [
      {
        file: "fabric/src/runtime/session.ts",
        text: "return this.#onEnding(Math.max(0, leftMs - killBeforeEndMs));",
        replacement: "return this.#onEnding(60_000);",
      },
    ],
  },
  {
    title: "a node takes its session for twice as long as it was granted",
    breaks: twice,
    patches: [
      {
        file: "workload/src/agent/node-session.ts",
        text: "this.#untilNs = beforeNs + BigInt(ttlMs) * 1_000_000n;",
        replacement: "this.#untilNs = beforeNs + BigInt(2 * ttlMs) * 1_000_000n;",
      },
    ],
  },
  {
    title: "a new leader does not give leases their full time again",
    breaks: twice,
    patches: [
      {
        file: "catalog/src/lessor.ts",
        text: "this.#countdowns.set(id, { ttlMs, deadlineMs: this.#options.clock.monotonicMs() + ttlMs });",
        replacement: "this.#countdowns.set(id, { ttlMs, deadlineMs: this.#options.clock.monotonicMs() + 100 });",
      },
    ],
  },
];

/** The bugs that the world of workloads must find. */
export const workloadBugs: readonly WorkloadBug[] = bugs.map((bug, index) => ({ number: index + 1, ...bug }));
