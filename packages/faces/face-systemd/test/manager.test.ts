import { describe, expect, test } from "vitest";
import { observePods } from "../src/controller/driver.ts";
import { newPod } from "../src/controller/pods.ts";
import { notesOf } from "../src/core/placement.ts";
import type { Manager } from "../src/core/manager.ts";
import { applyPodEnds, applyShimEvent } from "../src/core/pod-events.ts";
import { applyRequest, type Request } from "../src/core/requests.ts";
import type { ShimCommand, ShimEvent, ShimLink } from "../src/core/shim-link.ts";
import type { Unit } from "../src/core/unit.ts";
import { fileSet, newManager, service } from "./support.ts";

const full = (name: string) => (name.includes(".") ? name : `${name}.service`);
const oneshot = (program: string, ...lines: string[]) =>
  service("Type=oneshot", "ExecStart=", `ExecStart=${program}`, ...lines);
const needs = (relation: string, name: string) => service("[Unit]", `${relation}=${full(name)}`, `After=${full(name)}`);

const answers: Record<string, string> = { hello: "ready", listen: "listening" };

/**
 * Plays the shims. `true` and `false` exit at once, `stubborn` ignores SIGTERM, and other programs run until signalled.
 * The manager is restored from its stored form after every step, so each test also covers a takeover at every point.
 */
class Cluster {
  manager: Manager;
  readonly log: string[] = [];
  readonly results: Record<string, string> = {};
  readonly #processes = new Map<number, { pod: string; program: string }>();
  #lastPid = 0;
  /** While true, no command reaches a shim. */
  isCutOff = false;

  constructor(files: Record<string, string>) {
    this.manager = newManager(
      fileSet(Object.fromEntries(Object.entries(files).map(([name, text]) => [full(name), text]))),
    );
  }

  unit(name: string): Unit {
    return this.manager.table.load(full(name));
  }

  states(...names: string[]): string[] {
    return names
      .map((name) => this.unit(name).state)
      .map(({ sub, result }) => (result === "success" ? sub : `${sub} ${result}`));
  }

  request(request: Request): this {
    applyRequest(this.manager, request);
    return this.advance(0);
  }

  job(type: string, name: string, mode = "replace"): this {
    return this.request({ op: "job", unit: full(name), type, mode });
  }

  exit(name: string, waitStatus: number): this {
    this.#exit(this.unit(name), this.unit(name).mainPid, waitStatus);
    return this.advance(0);
  }

  lose(...names: string[]): this {
    applyPodEnds(this.manager, new Map(names.map((name) => [this.unit(name), { cause: "lost", message: "" }])));
    return this.advance(0);
  }

  emit(unit: Unit, event: Partial<ShimEvent>): this {
    const { id, lastEvent, acknowledged } = unit.state.pod as ShimLink;
    const hasProcesses = [...this.#processes.values()].some(({ pod }) => pod === id);
    applyShimEvent(this.manager, unit, {
      sequence: lastEvent + 1,
      acknowledged,
      hasProcesses,
      type: "state",
      pid: 0,
      value: 0,
      text: "",
      ...event,
    });
    return this;
  }

  advance(spanMs: number): this {
    for (const endMs = this.manager.nowMs + spanMs; ;) {
      const nextMs = this.manager.settle();
      this.manager.table.collect();
      for (const notice of this.manager.notices)
        if (notice.type === "JobRemoved") this.results[notice.unit] = notice.result;
      this.manager = newManager(this.manager.table.files, this.manager);
      const busy = this.manager.table.all().filter(({ isBusy }) => isBusy && !this.isCutOff);
      for (const unit of busy) this.#execute(unit, unit.state.pod as ShimLink);
      if (busy.length > 0) continue;
      this.manager.nowMs = Math.max(this.manager.nowMs, Math.min(nextMs, endMs));
      if (nextMs > endMs) return this;
    }
  }

  #exit(unit: Unit, pid: number, value: number): void {
    this.#processes.delete(pid);
    this.emit(unit, { type: "exited", pid, value });
  }

  #execute(unit: Unit, link: ShimLink): void {
    const command = link.outbox[0] as ShimCommand;
    const acknowledged = link.acknowledged + 1;
    const name = unit.name.replace(".service", "");
    if (command.op === "spawn") {
      const pid = (this.#lastPid += 1);
      const { path: program, argv } = command.command;
      this.log.push(`${name} ${argv.at(-1)}`);
      this.#processes.set(pid, { pod: link.id, program });
      this.emit(unit, { type: "spawned", acknowledged, pid, text: command.role });
      if (program === "true" || program === "false") this.#exit(unit, pid, program === "true" ? 0 : 256);
    } else this.emit(unit, { type: answers[command.op] ?? "state", acknowledged });
    if (command.op !== "kill") return;
    const [signal = 0] = command.signals;
    this.log.push(`${name} signal ${signal}`);
    for (const [pid, { pod, program }] of this.#processes)
      if (pod === link.id && (program !== "stubborn" || signal === 9)) this.#exit(unit, pid, signal);
  }
}

describe("a service", () => {
  const hooks = ["Condition", "StartPre", "StartPost", "Reload", "Stop", "StopPost"].map(
    (key) => `Exec${key}=true ${key}`,
  );

  test("runs its commands in order, and is unloaded when it has stopped", () => {
    const cluster = new Cluster({ a: service(...hooks) }).job("start", "a").job("reload", "a").job("stop", "a");
    expect(cluster.log.join()).toBe(
      "a Condition,a StartPre,a daemon,a StartPost,a Reload,a Stop,a signal 15,a StopPost",
    );
    expect(cluster.manager.table.get("a.service")).toBeUndefined();
  });

  test("runs only ExecStopPost= after ExecStartPre= failed", () => {
    const cluster = new Cluster({ a: service("ExecStartPre=false", ...hooks) }).job("start", "a");
    expect(cluster.log).toEqual(["a Condition", "a false", "a StopPost"]);
    expect(cluster.results).toEqual({ "a.service": "failed" });
  });

  test.for([
    ["no", [false, false, false, false]],
    ["always", [true, true, true, true]],
    ["on-success", [true, false, true, false]],
    ["on-failure", [false, true, false, true]],
    ["on-abnormal", [false, false, false, true]],
  ] as const)("with Restart=%s restarts after exit 0, exit 1, SIGTERM and SIGKILL: %j", ([policy, expected]) => {
    const restarts = (status: number) =>
      new Cluster({ a: service(`Restart=${policy}`) }).job("start", "a").exit("a", status).advance(100).log.length ===
      2;
    expect([0, 256, 15, 9].map(restarts)).toEqual(expected);
  });

  test("gives up at the start limit until reset-failed", () => {
    const cluster = new Cluster({ a: "[Service]\nExecStart=true\nRestart=always\nStartLimitBurst=2" })
      .job("start", "a")
      .advance(1000)
      .job("start", "a");
    expect([cluster.log.length, ...cluster.states("a")]).toEqual([2, "failed start-limit-hit"]);
    expect(cluster.request({ op: "reset-failed" }).job("start", "a").log).toHaveLength(3);
  });

  test("is killed when it ignores SIGTERM for TimeoutStopSec=", () => {
    const cluster = new Cluster({ a: "[Service]\nExecStart=stubborn\nTimeoutStopSec=5" })
      .job("start", "a")
      .job("stop", "a");
    expect(cluster.advance(4999).states("a")).toEqual(["stop-sigterm"]);
    expect(cluster.advance(1).states("a")).toEqual(["failed timeout"]);
  });

  test("of Type=notify can extend its start timeout", () => {
    const cluster = new Cluster({ a: service("Type=notify", "TimeoutStartSec=1") }).job("start", "a");
    expect(
      cluster
        .emit(cluster.unit("a"), { type: "notify", text: "EXTEND_TIMEOUT_USEC=5000000" })
        .advance(4000)
        .states("a"),
    ).toEqual(["start"]);
    expect(cluster.advance(1000).states("a")).toEqual(["failed timeout"]);
  });
});

describe("while a node's daemon is away", () => {
  const notifying = { a: service("Type=notify", "TimeoutStartSec=5") };

  test.for([
    ["is not killed if it reported its readiness meanwhile", "READY=1", "running"],
    ["times out on its return if it is still not ready", "STATUS=busy", "failed timeout"],
  ] as const)("a starting service %s", ([, text, expected]) => {
    const cluster = new Cluster(notifying).job("start", "a");
    cluster.isCutOff = true;
    expect(cluster.advance(20_000).states("a")).toEqual(["start"]);
    cluster.isCutOff = false;
    expect(cluster.emit(cluster.unit("a"), { type: "notify", text }).advance(0).states("a")).toEqual([expected]);
  });

  test("a stop that was ordered gets the whole TimeoutStopSec= after the return", () => {
    const cluster = new Cluster({ a: "[Service]\nExecStart=stubborn\nTimeoutStopSec=5" }).job("start", "a");
    cluster.isCutOff = true;
    cluster.job("stop", "a").advance(20_000);
    cluster.isCutOff = false;
    expect(cluster.advance(4999).states("a")).toEqual(["stop-sigterm"]);
    expect(cluster.advance(1).states("a")).toEqual(["failed timeout"]);
  });

  test("a start that finds no machine fails only 8 s after the last restarting node is back", () => {
    const cluster = new Cluster({ a: service() });
    cluster.isCutOff = true;
    const link = cluster.job("start", "a").unit("a").state.pod as ShimLink;
    const pod = newPod(cluster.manager.table, cluster.unit("a"), link, { configMap: "", nowMs: cluster.manager.nowMs });
    const conditions = [{ type: "PodScheduled", status: "False" as const, message: "0/3 nodes are available" }];
    const stateAfter = (spanMs: number, isRestarting: boolean) => {
      const pods = new Map([[link.id, { ...pod, status: { conditions } }]]);
      observePods(cluster.advance(spanMs).manager, pods, () => isRestarting);
      return cluster.states("a");
    };
    expect([stateAfter(20_000, true), stateAfter(7999, false)]).toEqual([["dead"], ["dead"]]);
    expect(stateAfter(1, false)).toEqual(["failed resources"]);
  });

  test("a unit on a lost node is shown as node-lost, and a unit that is bound to it stays active", () => {
    const cluster = new Cluster({ a: service(), "b.target": "[Unit]\nBindsTo=a.service\nAfter=a.service" });
    (cluster.job("start", "b.target").unit("a").state.pod as ShimLink).outage = "node n does not answer";
    expect(cluster.advance(60_000).unit("a").shown).toEqual({ active: "activating", sub: "node-lost" });
    expect([cluster.states("b.target"), cluster.log]).toEqual([["active"], ["a daemon"]]);
  });
});

describe("dependencies", () => {
  test("order starts, and stops in reverse", () => {
    const cluster = new Cluster({ a: needs("Requires", "b"), b: service() }).job("start", "a").job("stop", "b");
    expect(cluster.log).toEqual(["b daemon", "a daemon", "a signal 15", "b signal 15"]);
  });

  test.for([
    ["Requires", "dependency"],
    ["Requisite", "dependency"],
    ["Wants", "done"],
  ] as const)("%s= on a failing unit ends the job as %s", ([relation, result]) => {
    expect(new Cluster({ a: needs(relation, "b"), b: oneshot("false") }).job("start", "a").results["a.service"]).toBe(
      result,
    );
  });

  test.for([
    ["Requires", "running"],
    ["BindsTo", "dead"],
  ] as const)("%s= on a unit that crashes leaves the dependent %s", ([relation, state]) => {
    expect(new Cluster({ a: needs(relation, "b"), b: service() }).job("start", "a").exit("b", 9).states("a")).toEqual([
      state,
    ]);
  });

  test("Conflicts= stops the other unit, in both directions", () => {
    const cluster = new Cluster({ a: needs("Conflicts", "b"), b: service() }).job("start", "b").job("start", "a");
    expect(cluster.states("a", "b")).toEqual(["running", "dead"]);
    expect(cluster.job("start", "b").states("a", "b")).toEqual(["dead", "running"]);
  });

  test("an ordering cycle drops a wanted job, and is refused among required ones", () => {
    const cycle = (relation: string) =>
      new Cluster({ a: needs(relation, "b"), b: needs(relation, "a") }).job("start", "a");
    expect(cycle("Wants").log).toEqual(["a daemon"]);
    expect(() => cycle("Requires")).toThrow(/order is cyclic/);
  });

  test("a stop cancels a start, unless its mode is fail", () => {
    const cluster = new Cluster({ a: oneshot("daemon") }).job("start", "a");
    expect(() => cluster.job("stop", "a", "fail")).toThrow(/is destructive/);
    expect(cluster.job("stop", "a").states("a")).toEqual(["failed signal"]);
  });

  test("isolating a target stops what it does not want", () => {
    const cluster = new Cluster({
      a: service(),
      b: service(),
      "t.target": "[Unit]\nAllowIsolate=yes\nWants=a.service",
    });
    expect(cluster.job("start", "b").job("start", "t.target", "isolate").states("a", "b")).toEqual(["running", "dead"]);
  });
});

describe("a timer", () => {
  const hourMs = 3_600_000;

  test.for([
    ["OnCalendar=hourly", 3],
    ["OnActiveSec=1h", 1],
    ["OnBootSec=1\nOnUnitActiveSec=1h", 4],
    ["OnUnitActiveSec=1h", 0],
  ] as const)("with %j fires %i times in three hours", ([lines, count]) => {
    expect(
      new Cluster({ a: oneshot("true"), "a.timer": `[Timer]\n${lines}` }).job("start", "a.timer").advance(3 * hourMs)
        .log,
    ).toHaveLength(count);
  });

  test.for([
    ["yes", 1],
    ["no", 0],
  ] as const)("with Persistent=%s catches up on %i missed times", ([flag, count]) => {
    const cluster = new Cluster({ a: oneshot("true"), "a.timer": `[Timer]\nOnCalendar=hourly\nPersistent=${flag}` });
    expect(
      cluster
        .job("start", "a.timer")
        .job("stop", "a.timer")
        .advance(2.5 * hourMs)
        .job("start", "a.timer").log,
    ).toHaveLength(count);
  });

  test.for(["OnCalendar=hourly\nPersistent=yes", "OnBootSec=1\nOnUnitActiveSec=1h"])(
    "with %j goes on after it fired a month ahead",
    (lines) => {
      const cluster = new Cluster({ a: oneshot("true"), "a.timer": `[Timer]\n${lines}` }).job("start", "a.timer");
      cluster.manager.nowMs += 720 * hourMs;
      const runs = cluster.advance(15_000).log.length;
      cluster.manager.nowMs -= 720 * hourMs;
      expect(cluster.advance(2.5 * hourMs).log).toHaveLength(runs + 2);
    },
  );

  test("does not repeat a run that was lost with its machine", () => {
    const cluster = new Cluster({ a: oneshot("daemon"), "a.timer": "[Timer]\nOnCalendar=hourly" })
      .job("start", "a.timer")
      .advance(hourMs)
      .lose("a");
    expect([cluster.log.length, ...cluster.states("a")]).toEqual([1, "failed resources"]);
    expect(cluster.advance(hourMs).log).toHaveLength(2);
  });
});

describe("placement", () => {
  const groups = (cluster: Cluster, ...names: string[]) =>
    new Set(names.map((name) => cluster.unit(name).state.pod?.group)).size;

  test("units share a machine when a third, not yet started, needs both", () => {
    const cluster = new Cluster({
      a: service("[Unit]", "Requires=b.service c.service", "[X-Revoada]", "Zones=north"),
      b: service(),
      c: service(),
      d: service(),
    });
    for (const name of ["b", "c", "d", "a"]) cluster.job("start", name);
    expect([groups(cluster, "a", "b", "c"), groups(cluster, "a", "d")]).toEqual([1, 2]);
    const pod = newPod(cluster.manager.table, cluster.unit("b"), cluster.unit("b").state.pod as ShimLink, {
      configMap: "shim",
      nowMs: 0,
    });
    expect(JSON.stringify(pod.spec.affinity?.nodeAffinity)).toContain('"values":["north"]');
  });

  test("units of a lost machine start again in order", () => {
    const cluster = new Cluster({ a: needs("BindsTo", "b"), b: oneshot("true", "RemainAfterExit=yes") })
      .job("start", "a")
      .lose("a", "b");
    expect(cluster.log).toEqual(["b true", "a daemon", "b true", "a daemon"]);
  });

  test("an evicted unit runs ExecStop= and starts in a new pod", () => {
    const cluster = new Cluster({ a: service("ExecStop=true") }).job("start", "a");
    const before = cluster.unit("a").state.pod?.id;
    expect(cluster.emit(cluster.unit("a"), { type: "evicted" }).advance(0).log).toEqual([
      "a daemon",
      "a true",
      "a signal 15",
      "a daemon",
    ]);
    expect(cluster.unit("a").state.pod?.id).not.toBe(before);
  });

  test("replicas follow the first, restart alone, and are scaled by a reload", () => {
    const text = (count: number) => service("Restart=always", "[X-Revoada]", `Replicas=${count}`);
    const cluster = new Cluster({ a: text(2) }).job("start", "a").exit("a", 9).advance(100);
    expect([cluster.log, groups(cluster, "a", "a:2")]).toEqual([["a daemon", "a:2 daemon", "a daemon"], 2]);
    for (const [count, third] of [
      [3, "running"],
      [2, "dead"],
    ] as const) {
      cluster.manager.table.files = fileSet({ "a.service": text(count) });
      expect(cluster.request({ op: "reload" }).states("a:2", "a:3")).toEqual(["running", third]);
    }
    expect(cluster.job("stop", "a").states("a", "a:2")).toEqual(["dead", "dead"]);
  });
});

describe("a service that its activator starts again at once", () => {
  const activators = [
    ["a.socket", "[Socket]\nListenStream=80", "traffic", "failed service-start-limit-hit"],
    ["a.path", "[Path]\nPathExists=/a", "changed", "failed unit-start-limit-hit"],
  ] as const;

  /** Triggers the service six times, each after `pauseMs`. */
  function trigger([name, text, type]: (typeof activators)[number], program: string, pauseMs: number, value: number) {
    const cluster = new Cluster({ [name]: text, a: oneshot(program) }).job("start", name);
    for (let turn = 0; turn < 6; turn += 1)
      cluster.advance(pauseMs).emit(cluster.unit(name), { type, value }).advance(0);
    return cluster;
  }

  test.for(activators)(
    "fails %s at its start limit, whatever it exits with and however slow the cluster is",
    (activator) => {
      for (const program of ["true", "false"]) {
        for (const pauseMs of [0, 5000]) {
          const cluster = trigger(activator, program, pauseMs, 1);
          expect([cluster.log.length, ...cluster.states(activator[0])]).toEqual([5, activator[3]]);
        }
      }
    },
  );

  test.for(activators)("is not confused with events of %s that come slowly", (activator) => {
    expect(trigger(activator, "false", 5000, 0).log).toHaveLength(6);
  });
});

test("a unit from before its sandbox keeps its pod and says so, until it is restarted by hand", () => {
  const cluster = new Cluster({ a: service("Restart=always", "PrivateTmp=yes") }).job("start", "a");
  const link = cluster.unit("a").state.pod as ShimLink;
  Object.assign(link, { fingerprint: link.fingerprint.split("\n")[0] });
  cluster.exit("a", 256).advance(100);
  expect([cluster.unit("a").state.pod?.id, notesOf(cluster.unit("a"))]).toEqual([
    link.id,
    ["not enforced until the unit is restarted: its sandbox"],
  ]);
  cluster.job("restart", "a");
  expect([cluster.unit("a").state.pod?.id === link.id, notesOf(cluster.unit("a"))]).toEqual([false, []]);
});

test("the pod of a unit carries its sandbox, and prefers the node of the pod that it replaces", () => {
  const cluster = new Cluster({ a: service("CapabilityBoundingSet=") }).job("start", "a");
  const options = { configMap: "", nowMs: 0, currentNode: "one" };
  const { metadata, spec } = newPod(
    cluster.manager.table,
    cluster.unit("a"),
    cluster.unit("a").state.pod as ShimLink,
    options,
  );
  expect(metadata.annotations?.["revoada.dev/isolation"]).toBe('{"boundingCapabilities":[]}');
  expect(spec.affinity?.nodeAffinity).toMatchObject({
    preferredDuringSchedulingIgnoredDuringExecution: [{ preference: { matchExpressions: [{ values: ["one"] }] } }],
  });
});
