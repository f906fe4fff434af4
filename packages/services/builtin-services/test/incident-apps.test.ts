import type { App, AppsQuestion, AppsReport, IncidentProgram } from "@revoada/fabric";
import { describeIncident } from "@revoada/fabric/formation";
import { virtualClock } from "@revoada/fabric/memory";
import { ifGone } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { AppChecks } from "../src/incidents/app-checks.ts";
import { downSinceMs, type Finding, findingOf, withAnswers } from "../src/incidents/core/answers.ts";
import { type Entry, incidentOf } from "../src/incidents/core/entry.ts";
import { withNeeds } from "../src/incidents/core/needs.ts";
import { type SeenPod, withLostPods, withPods } from "../src/incidents/core/programs.ts";

const lostMs = 1_000_000;
const minute = 60_000;
const answered: Finding = { check: "answered", atMs: lostMs + 4000 };
const failed: Finding = { check: "failed", why: "web answers 502", sinceMs: lostMs + 500 };
const unknown: Finding = { check: "pending", why: "its state is unknown" };

function pod(service: string, suffix: string, nodeName: string, status: object = {}): Pod {
  const name = `${service}-${suffix}`;
  const ownerReferences = [{ kind: "ReplicaSet", name: service, controller: true }];
  const labels = { "compose.revoada.dev/service": service };
  return {
    metadata: { name, uid: name, namespace: "photos", labels, ownerReferences },
    spec: { nodeName },
    status: { conditions: [{ type: "Ready", status: "True" }], ...status },
  } as unknown as Pod;
}

function losing(services: readonly string[], facts: Partial<Entry> = {}): Entry {
  const entry = { id: "1", sequence: 1, kind: "node", nodes: [{ id: "a", name: "a" }], blocks: [], pods: [] };
  const pods = services.map((service) => pod(service, "old", "a"));
  return withLostPods({ ...entry, lostMs, revision: 10, ...facts } as Entry, pods, []);
}

const ready = (service: string, atMs = lostMs + 1500): SeenPod => ({
  pod: pod(service, "new", "b"),
  createRevision: 11,
  ready: { revision: 12, atMs },
});
const unready = (service: string, node: string, status: object): SeenPod => ({
  pod: pod(service, "new", node, { conditions: [], ...status }),
  createRevision: 11,
});

/** One pass of the recorder, and the way through the store. */
function pass(entry: Entry, afterMs: number, ofWeb: Finding | undefined, pods = [ready("web")]): Entry {
  const now = { formation: { nodes: new Map() }, nodes: [], pods, wallMs: lostMs + afterMs };
  const findings = new Map(ofWeb && [["photos/web-new", ofWeb]]);
  const [checked] = withAnswers([entry], withPods([entry], now), { ...now, findings });
  return JSON.parse(JSON.stringify(withNeeds(checked!, now))) as Entry;
}

const told = (entry: Entry) => ({ ...incidentOf(entry), ...describeIncident(incidentOf(entry), () => "noon") });

test("a ready pod is answering only once its app has answered, and keeps the time at which it was ready", () => {
  const asked = pass(losing(["web"]), 2000, undefined);
  expect(told(asked)).toMatchObject({
    state: "repairing",
    summary: "a lost at noon, photos/web ready on b after 1.5 s (being checked)",
  });
  const done = told(pass(asked, 5000, answered, [ready("web", lostMs + 1900)]));
  expect(done).toMatchObject({ state: "over", summary: "a lost at noon, photos/web answering on b after 4.0 s" });
  const times = { readyMs: lostMs + 1500, answeringMs: lostMs + 1500, answeredMs: lostMs + 4000 };
  expect(done.programs).toMatchObject([{ state: "answering", check: "answered", ...times }]);
  expect(done.steps.map(({ atMs }) => atMs)).toEqual([lostMs, times.readyMs, times.answeredMs]);
});

test("an app that does not answer keeps the incident open, is stored once, and needs a person after five minutes", () => {
  const first = pass(losing(["web"]), 2000, failed);
  expect(told(first).summary).toBe("a lost at noon, photos/web ready on b after 1.5 s but its app does not answer");
  expect(told(first).programs).toMatchObject([{ state: "waiting", reason: expect.stringContaining("502") }]);
  expect(first.pods[0]?.program).not.toHaveProperty("answeringMs");
  expect(pass(first, 4 * minute, failed)).toEqual(first);
  const lasting = pass(first, 6 * minute, failed);
  expect(told(lasting)).toMatchObject({ state: "repairing", needs: [expect.stringMatching(/revoada apps$/)] });
  const done = told(pass(lasting, 7 * minute, answered));
  expect([done.state, done.needs, done.programs[0]?.needsPerson]).toEqual(["over", undefined, undefined]);
});

test("an app that lacks a pod which is on its way needs no person", () => {
  const message = "a standby takes over by itself once the node has been missing for 3 minutes";
  const pods = [ready("web"), unready("db", "", { conditions: [{ type: "PodScheduled", status: "False", message }] })];
  expect(pass(pass(losing(["web", "db"]), 0, failed, pods), 6 * minute, failed, pods).needs).toBeUndefined();
});

test.for([
  [{}, minute, "over"],
  [{}, 1000, "repairing"],
  [{ cause: "stopped" }, minute, "repairing"],
  [{ lostMs: undefined, noticedMs: lostMs }, minute, "repairing"],
  [{ cause: "stopped" }, 10 * minute, "over"],
] as const)("after the loss %j, an app that went down %i ms earlier leaves it %s", ([facts, earlierMs, state]) => {
  const incident = told(pass(losing(["web"], facts), 2000, { ...failed, sinceMs: lostMs - earlierMs }));
  expect(incident.state).toBe(state);
  expect(incident.summary).toContain(state === "over" ? "but its app was down already" : "but its app does not answer");
});

test("a check without a result keeps a failure standing, and holds the incident for two minutes", () => {
  const doubted = pass(pass(losing(["web"]), 0, failed), minute, unknown);
  expect(pass(doubted, 2.9 * minute, unknown).pods).toMatchObject([{ program: { check: "failed" } }]);
  expect(told(pass(doubted, 3 * minute, unknown))).toMatchObject({
    state: "over",
    summary: "a lost at noon, photos/web ready on b after 1.5 s (not checked)",
    programs: [{ state: "answering", reason: "its app could not be checked: its state is unknown" }],
  });
});

test("a recorder without the service ends the wait for an app as earlier releases do", () => {
  const [entry] = withPods([pass(losing(["web"]), 0, failed)], { pods: [ready("web")], nodes: [], wallMs: lostMs });
  expect(told(entry!)).toMatchObject({ state: "over", summary: expect.stringContaining("web answering on b") });
});

test("the summary names what stays down first, however many others are on their way or back", () => {
  const coming = Array.from({ length: 9 }, (_, index) => `app${index}`);
  const conditions = [{ type: "PodScheduled", status: "False", message: `waiting for node a. ${ifGone("a")}` }];
  const pods = [ready("web"), ...coming.map((name) => unready(name, "b", {})), unready("db", "", { conditions })];
  const { summary } = told(pass(losing(["web", ...coming, "db"]), 5000, answered, pods));
  expect(summary).toMatch(
    /^a lost at noon, photos\/db waiting, photos\/app0 waiting.*web answering.*, 2 more programs$/,
  );
});

test("the reason of a pod that crashes has nothing of its log", () => {
  const terminated = { exitCode: 1, reason: "Error", message: "password: sesame" };
  const states = [
    { state: { terminated } },
    { state: { waiting: { reason: "CrashLoopBackOff" } }, lastState: { terminated } },
  ];
  for (const state of states) {
    const entry = pass(losing(["web"]), 6 * minute, undefined, [unready("web", "b", { containerStatuses: [state] })]);
    expect(entry.pods[0]?.program.reason).toBeDefined();
    expect(JSON.stringify(entry)).not.toContain("sesame");
  }
});

const program: IncidentProgram = { namespace: "photos", name: "web", pod: "web-new", state: "waiting" };
const reportOf = (changes: Partial<App>): AppsReport => {
  const programs = [{ namespace: "photos", name: "web", pods: [] }];
  return { apps: [{ id: "photos", urls: [{ url: "u" }], unchecked: [], programs, ...changes } as App] };
};

test.for<[Partial<App>, Finding["check"]]>([
  [{ state: "up" }, "answered"],
  [{ state: "failing", urls: [{ url: "u", ingress: "web", status: 200 }] }, "answered"],
  [{ state: "failing" }, "unchecked"],
  [{ state: "running" }, "unchecked"],
  [{ state: "stopped" }, "unchecked"],
  [{ state: "unknown", urls: [] }, "unchecked"],
  [{ state: "up", programs: [] }, "unchecked"],
  [{ state: "unknown" }, "pending"],
  [{ state: "starting" }, "pending"],
  [{ state: "down" }, "failed"],
])("the app %j is %s", ([app, check]) => {
  expect(findingOf(reportOf(app), program, 0).check).toBe(check);
});

test.for<[App["state"][], number]>([
  [["up", "failing", "down"], 2],
  [["up", "down", "unknown", "down"], 1],
  [["down", "up", "unknown", "down"], 3],
])("an app that has been %j is down since change %i", ([states, atMs]) => {
  const history = states.map((state, index) => ({ state, atMs: index }));
  expect(downSinceMs({ history } as unknown as App)).toBe(atMs);
});

function asking(stateAt: (elapsedMs: number) => App["state"]) {
  const clock = virtualClock();
  const startMs = clock.monotonicMs();
  const seen = { asks: 0, wakes: 0, isRecorder: true };
  const checks = new AppChecks({ clock, signal: new AbortController().signal }, () => void (seen.wakes += 1));
  const report = async ({ ask, details }: AppsQuestion = {}) => {
    if (details) return reportOf({ state: "down", sinceMs: 1, history: [{ state: "down", atMs: 7 }] });
    seen.asks += Number(ask !== undefined);
    // Without a question, the state is that from before the loss.
    return reportOf({ state: ask === undefined ? "up" : stateAt(clock.monotonicMs() - startMs) });
  };
  const follow = (...programs: IncidentProgram[]) => checks.follow({ report }, programs, () => seen.isRecorder);
  return { clock, seen, checks, follow };
}

test("an app is asked until it answers, once for all its pods, and only a change wakes the recorder", async () => {
  const { clock, seen, checks, follow } = asking((elapsedMs) => (elapsedMs < 2500 ? "down" : "up"));
  follow(program, { ...program, pod: "web-other" });
  await clock.advanceAsync(0);
  expect([seen.asks, checks.findings.get("photos/web-new")]).toMatchObject([1, { check: "failed", sinceMs: 7 }]);
  await clock.advanceAsync(minute);
  expect([seen.wakes, checks.findings.get("photos/web-new")?.check, clock.pending()]).toEqual([4, "answered", 0]);
});

test("an app that hangs stays failed, and wakes the recorder once, although some results come too late", async () => {
  const clock = virtualClock();
  const seen = { asks: 0, wakes: 0 };
  const checks = new AppChecks({ clock, signal: new AbortController().signal }, () => void (seen.wakes += 1));
  const report = async ({ ask }: AppsQuestion = {}) => {
    seen.asks += Number(ask !== undefined);
    return reportOf({ state: ask !== undefined && seen.asks % 2 === 0 ? "unknown" : "down" });
  };
  checks.follow({ report }, [program], () => true);
  await clock.advanceAsync(minute);
  expect([seen.wakes, checks.findings.get("photos/web-new")?.check]).toEqual([1, "failed"]);
});

test.for(["its pod is no longer ready", "another node records"])("an app is no longer asked once %s", async (why) => {
  const { clock, seen, checks, follow } = asking(() => "down");
  follow(program);
  await clock.advanceAsync(5000);
  if (why === "another node records") seen.isRecorder = false;
  else follow();
  await clock.advanceAsync(5000);
  expect([checks.findings.size, clock.pending()]).toEqual([0, 0]);
});
