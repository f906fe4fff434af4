import type { PlantedBug } from "../planted-bug.ts";
import { earlyThaw } from "../workloads/bugs.ts";

const loss = ["bounded-loss", "stated-loss", "prefix"];

function bug(title: string, breaks: readonly string[], file: string, text: string, replacement: string) {
  return { title, breaks, patches: [{ file: `services/standby/src/${file}`, text, replacement }] };
}

const bugs: readonly Omit<PlantedBug, "number">[] = [
  bug(
    "a failover ignores the age of the copy",
    loss,
    "core/failover.ts",
    "lossMs === undefined || lossMs > maxLossMs",
    "false",
  ),
  bug(
    "a silent primary counts as stopped",
    loss,
    "core/failover.ts",
    " && situation.hasSessionEnded && situation.attachedTo !== record.primary",
    "",
  ),
  bug(
    "a move does not wait for the last change",
    loss,
    "core/failover.ts",
    ".filter(({ snapshot }) => snapshot === final)",
    "",
  ),
  bug(
    "a primary closes its term under a running program",
    loss,
    "node/primary-role.ts",
    "!isBusy() && store.state.closed",
    "store.state.closed",
  ),
  bug(
    "the last snapshot may be an old one",
    loss,
    "node/primary-role.ts",
    "snapshot: await this.#current(0)",
    "snapshot: await this.#current(10_000)",
  ),
  bug(
    "a former primary deletes what it wrote after its last snapshot",
    ["set-aside"],
    "node/store.ts",
    " || (await this.pool.hasChanged(live, fork))",
    "",
  ),
  bug(
    "a retired node deletes what it has set aside",
    ["set-aside"],
    "node/holder.ts",
    "store.contents.setAside.length === 0",
    "true",
  ),
  bug("a lost primary is not replaced as a standby", ["copies"], "core/choice.ts", "present.isLost === true", "false"),
  bug(
    "a bound stays although the standby falls behind",
    loss,
    "core/loss-bound.ts",
    "= ageMs + marginMs(situation)",
    "= 0",
  ),
  bug("a bound stays although the pod outlasts its session", loss, "core/loss-bound.ts", " || mayOutlastSession", ""),
  bug(
    "a power cut leaves the primary no time to boot",
    ["waits-for-primary"],
    "core/loss-bound.ts",
    "primaryAwayMs < primaryWaitMs",
    "false",
  ),
  bug(
    "other pods on a standby are ignored",
    ["usable-copy", "fails-over"],
    "core/obstacles.ts",
    'reason !== ""',
    "false",
  ),
  earlyThaw,
  {
    title: "a paused singleton is thawed by a new session alone",
    breaks: ["never-twice"],
    patches: [
      {
        file: "pods/workload/src/supervisor/run-keeper.ts",
        text: "    this.#session.extend(untilNs, graceMs);\n",
        replacement:
          "    this.#session.extend(untilNs, graceMs);\n    if (this.isSessionOpen()) for (const pod of this.#paused.keys()) this.resume(pod);\n",
      },
    ],
  },
  {
    title: "controllers do not wait for the daemon of a paused pod",
    breaks: ["resumes"],
    patches: [
      {
        file: "pods/workload/src/core/controllers/nodes/lost-pods.ts",
        text: "awaitsDaemon(view, pod, plan)",
        replacement: "false",
      },
    ],
  },
  bug(
    "a holder deletes the points that the record has forgotten",
    ["history"],
    "core/history.ts",
    "...retained(record, unrecorded)",
    "...unrecorded.filter(({ number }) => number === ledger?.lastNumber)",
  ),
  bug(
    "a Job stays complete after its writes were lost",
    ["job-writes"],
    "core/jobs.ts",
    "!hasWrites(snapshot, job));\n}",
    "false);\n}",
  ),
  {
    title: "only the primary goes back, and the standbys follow later",
    breaks: ["rollback"],
    patches: [
      {
        file: "services/standby/src/core/rollback.ts",
        text: "final: snapshot,\n    standbys: record.standbys.map((one) => standbyAfter(one, rewind, reports.get(one.node))),",
        replacement: "",
      },
    ],
  },
  {
    title: "a pod without maxLoss needs the session",
    breaks: ["runs-on"],
    patches: [
      {
        file: "pods/workload/src/core/controllers/nodes/patience.ts",
        text: "needsConsentToMove(view, pod)",
        replacement: "false",
      },
    ],
  },
  bug(
    "a new maxLoss holds before the node knows of it",
    ["never-twice", "runs-on", ...loss],
    "core/failover.ts",
    "    !isKept &&\n",
    "",
  ),
  bug(
    "the loss does not grow while a cut machine writes",
    loss,
    "core/failover.ts",
    "record.outage?.mayGrow ?",
    "false ?",
  ),
  bug(
    "a paused pod is replaced although no failover is allowed",
    ["resumes"],
    "core/failover.ts",
    'isRefused ? "refused" : undefined',
    "undefined",
  ),
];

/** The planted bugs of the simulator of standby volumes. */
export const standbyBugs: readonly PlantedBug[] = bugs.map((one, index) => ({ number: index + 1, ...one }));
