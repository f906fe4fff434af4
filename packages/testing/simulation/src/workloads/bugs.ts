import type { PlantedBug } from "../planted-bug.ts";

const twice = ["never-twice"];
const stuck = ["runs-or-reported"];

/** Also planted in the simulator of standby volumes. */
export const earlyThaw: Omit<PlantedBug, "number"> = {
  title: "a paused singleton is thawed after a few seconds, as by a backup",
  breaks: twice,
  patches: [
    {
      file: "pods/workload/src/supervisor/run-keeper.ts",
      text: "    this.#paused.set(pod, cancel);",
      replacement:
        "this.#paused.set(pod, cancel); this.#time.schedule(5_000, () => this.#runsOf(pod).forEach((run) => run.resume?.()));",
    },
  ],
};

const bugs: readonly Omit<PlantedBug, "number">[] = [
  {
    title: "a replacement does not wait for the end of the former pod",
    breaks: twice,
    patches: [
      {
        file: "pods/workload/src/core/scheduler/singletons.ts",
        text: "if (claims.size < (this.#wanted.get(group) ?? 1)) return undefined;",
        replacement: "if (claims.size >= 0) return undefined;",
      },
    ],
  },
  {
    title: "a live session counts as ended",
    breaks: twice,
    patches: [
      {
        file: "pods/workload/src/core/engine/cluster-view.ts",
        text: "return view.areSessionsComplete && !view.sessions.has(node);",
        replacement: "return view.areSessionsComplete || !view.sessions.has(node);",
      },
      {
        file: "pods/workload/src/driver/transaction.ts",
        text: "for (const [node, revision] of staged.sessions) compare.push(isAt(ownKey(sessionKey(node)), revision));",
        replacement: "void sessionKey;",
      },
    ],
  },
  {
    title: "the claim of a force-deleted pod is released while its node may still run it",
    breaks: twice,
    patches: [
      {
        file: "pods/workload/src/core/controllers/nodes/lost-pods.ts",
        text: "  if (!view.sessions.has(node)) releaseOrphans(view, node, plan);\n",
        replacement: "  releaseOrphans(view, node, plan);\n",
      },
      {
        file: "pods/workload/src/core/controllers/nodes/lost-pods.ts",
        text: "isPodFinished(pod)) releaseIfStopped(view, node, uid, plan);",
        replacement: "isPodFinished(pod)) plan.release(uid);",
      },
    ],
  },
  {
    title: "an agent gives up a claim before the program has ended",
    breaks: twice,
    patches: [
      {
        file: "pods/workload/src/agent/pods/pod-worker.ts",
        text: "  async #remove(): Promise<void> {\n",
        replacement: "  async #remove(): Promise<void> {\n    await this.#releaseClaim();\n",
      },
    ],
  },
  {
    title: "restored claims are valid at once",
    breaks: twice,
    patches: [
      {
        file: "pods/workload/src/agent/node-session.ts",
        text: "if (claim.modRevision <= (epoch?.modRevision ?? 0))",
        replacement: "if (claim.modRevision < 0 && epoch !== undefined)",
      },
    ],
  },
  {
    title: "a restore does not wait for sessions that the backup lacks",
    breaks: twice,
    patches: [
      {
        file: "pods/workload/src/driver/epoch.ts",
        text: "isRestored: epoch.modRevision === activation?.modRevision",
        replacement: "isRestored: activation === undefined",
      },
    ],
  },
  {
    title: "the session deadline does not kill programs",
    breaks: twice,
    patches: [
      {
        file: "internal/utils/src/runtime/session.ts",
        text: "return this.#onEnding(Math.max(0, leftMs - killBeforeEndMs));",
        replacement: "return this.#onEnding(60_000);",
      },
    ],
  },
  {
    title: "a node assumes twice the granted session length",
    breaks: twice,
    patches: [
      {
        file: "pods/workload/src/agent/session-lease.ts",
        text: "nanoseconds(leaseMs - Math.ceil(",
        replacement: "nanoseconds(2 * leaseMs - Math.ceil(",
      },
    ],
  },
  {
    title: "a new leader does not give leases their full time again",
    breaks: twice,
    patches: [
      {
        file: "layers/catalog/src/lessor.ts",
        text: "this.#countdowns.set(id, { ttlMs, deadlineMs: this.#options.clock.monotonicMs() + ttlMs });",
        replacement: "this.#countdowns.set(id, { ttlMs, deadlineMs: this.#options.clock.monotonicMs() + 100 });",
      },
    ],
  },
  {
    title: "controllers do not wait for a singleton that outlasts its session",
    breaks: twice,
    patches: [
      {
        file: "pods/workload/src/core/controllers/nodes/claim-release.ts",
        text: "view.patience.get(node)?.value.get(uid) ?? 0;",
        replacement: "0;",
      },
    ],
  },
  {
    title: "a singleton that becomes movable stays free of its session",
    breaks: twice,
    patches: [
      {
        file: "pods/workload/src/agent/patience-keeper.ts",
        text: "if (this.#granted.get(uid) === patienceMs) return;",
        replacement: "if ((this.#granted.get(uid) ?? -1) >= patienceMs) return;",
      },
    ],
  },
  {
    title: "a crashed daemon counts as a dead machine",
    breaks: ["left-alone"],
    patches: [
      {
        file: "pods/workload/src/driver/witnessed-nodes.ts",
        text: 'isRunning: answer === "running"',
        replacement: "isRunning: false",
      },
    ],
  },
  {
    title: "a machine that starts nothing stays ready",
    breaks: stuck,
    patches: [
      {
        file: "pods/workload/src/agent/pods/start-check.ts",
        text: "    return this.#fault;",
        replacement: "    return undefined;",
      },
    ],
  },
  {
    title: "a machine is blamed for bad pods",
    breaks: stuck,
    patches: [
      {
        file: "pods/workload/src/agent/pods/start-check.ts",
        text: "if (this.#fault === undefined) this.#passedMs.set(pod, clock.monotonicMs());",
        replacement: "this.#fault ??= messageOf(error);",
      },
    ],
  },
  {
    title: "a repaired machine is not tried again",
    breaks: stuck,
    patches: [
      {
        file: "pods/workload/src/agent/pods/start-check.ts",
        text: "Math.min(Math.max(faultMs / 10, minRetryMs), maxRetryMs)",
        replacement: "86_400_000",
      },
    ],
  },
  {
    title: "a pod that has run stays on a machine that cannot restart it",
    breaks: stuck,
    patches: [
      {
        file: "pods/workload/src/core/controllers/nodes/taint-eviction.ts",
        text: "isConditionTrue(conditions, startBlockedCondition)",
        replacement: "false",
      },
    ],
  },
  {
    title: "a CronJob trusts a last run from the future",
    breaks: stuck,
    patches: [
      {
        file: "pods/workload/src/core/controllers/cron-job.ts",
        text: "unlessFromFuture(storedMs, wallMs)",
        replacement: "storedMs",
      },
    ],
  },
  {
    title: "a machine that is off for days is forgotten",
    breaks: stuck,
    patches: [
      {
        file: "layers/topology/src/reactor/limits.ts",
        text: "(overrides.forgetAfterMs ?? deadNodeMs) !== undefined",
        replacement: "true",
      },
    ],
  },
  earlyThaw,
  {
    title: "a paused singleton stays paused",
    breaks: ["resumes"],
    patches: [
      {
        file: "pods/workload/src/agent/pods/pod-pause.ts",
        text: "if (this.isPaused && !this.#isSettling) void this.#settle();",
        replacement: "",
      },
    ],
  },
  {
    title: "a node without a session is not lost while gossip holds it alive",
    breaks: stuck,
    patches: [
      {
        file: "pods/workload/src/driver/lost-sessions.ts",
        text: "if (dueMs <= nowMs) lost.add(name);",
        replacement: "if (dueMs <= nowMs) continue;",
      },
    ],
  },
];

/** The planted bugs of the workload simulator. */
export const workloadBugs: readonly PlantedBug[] = bugs.map((bug, index) => ({ number: index + 1, ...bug }));
