import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type AgentStream, silentLogger } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { applyRequest } from "../src/core/requests.ts";
import { ShimClients } from "../src/shim/client.ts";
import { relayCommand, shimCommand, shimEnvironment } from "../src/shim/scripts.ts";
import { fileSet, newManager } from "./support.ts";

const canRun = process.platform === "linux" && spawnSync("perl", ["-MSocket", "-MPOSIX", "-e1"]).status === 0;
const hasNotify = spawnSync("systemd-notify", ["--version"]).status === 0;

function run([program = "", ...args]: readonly string[], pod: string): ChildProcessWithoutNullStreams {
  return spawn(program, args, { env: { PATH: process.env["PATH"], ...shimEnvironment(), SHIM_POD: pod } });
}

function relay(pod: string): AgentStream {
  const child = run(relayCommand, pod);
  child.stdin.on("error", () => undefined);
  return {
    send: async ({ bytes }) => void child.stdin.write(bytes),
    receive: () => child.stdout.map((bytes) => ({ channel: "stdout", bytes })),
    [Symbol.asyncDispose]: async () => void child.kill(),
  };
}

/** A manager with real shims as child processes. `DIR` in a file stands for a temporary directory. */
function machine(files: Record<string, string>) {
  const directory = mkdtempSync(join(tmpdir(), "revoada-shim-"));
  const set = fileSet(
    Object.fromEntries(
      Object.entries(files).map(([name, content]) => [name, content.replaceAll(/\bDIR\b/g, directory)]),
    ),
  );
  const stop = new AbortController();
  const shims = new Map<string, ChildProcessWithoutNullStreams>();
  const clients = new ShimClients({ clock: systemClock(), logger: silentLogger, signal: stop.signal }, () => step());
  let manager = newManager(set);
  let stored = manager;
  const step = () => {
    if (stop.signal.aborted) return;
    clients.applyEvents(manager);
    manager.settle();
    for (const { state } of manager.table.all())
      if (state.pod && !shims.has(state.pod.id)) shims.set(state.pod.id, run(shimCommand, state.pod.id));
    stored = newManager(set, manager);
    clients.update(manager, new Map([...shims.keys()].map((id) => [id, async () => relay(id)])));
  };
  onTestFinished(() => {
    stop.abort();
    for (const shim of shims.values()) shim.kill();
    rmSync(directory, { recursive: true });
  });
  const reach = async (name: string, sub: string) => {
    const isReached = () =>
      manager.table.load(name).state.sub === sub &&
      !manager.table.all().some(({ state, isBusy }) => state.job ?? isBusy);
    await vi.waitUntil(isReached, { timeout: 20_000, interval: 5 });
    return manager.table.load(name);
  };
  return {
    reach,
    path: (name: string) => join(directory, name),
    job(type: string, unit: string, sub: string) {
      applyRequest(manager, { op: "job", unit, type, mode: "replace" });
      step();
      return reach(unit, sub);
    },
    /** Ends the pods, and resolves once their shims have exited. */
    evict: () => Promise.all([...shims.values()].filter((shim) => shim.kill()).map((shim) => once(shim, "exit"))),
    loseManager: () => stop.abort(),
    async whileDisconnected(act: () => Promise<unknown>) {
      clients.disconnect();
      await act();
      manager = stored;
      step();
    },
  };
}

describe.skipIf(!canRun)("the shim", { timeout: 30_000 }, () => {
  test.for(Object.entries(shimEnvironment()))("%s compiles without warnings", ([, input]) => {
    expect(spawnSync("perl", ["-wc"], { input, encoding: "utf8" }).stderr).toBe("- syntax OK\n");
  });

  test.for(["before", "during"])("stops a service by its unit if the manager is lost %s the stop", async (when) => {
    const { job, path, evict, loseManager } = machine({
      "a.service": `[Service]\nStandardOutput=append:DIR/out\nKillSignal=SIGUSR1\nKillMode=mixed\nExecReload=true
        ExecStart=sh -c 'trap "echo signal; exit" USR1; touch DIR/up; sleep 60 & wait'
        ExecStop=sh -c 'echo first; until [ -e DIR/go ]; do sleep 0.05; done'
        ExecStop=echo $MAINPID\nExecStopPost=echo post`,
    });
    const { mainPid } = await job("start", "a.service", "running");
    // A round trip, after which the shim has the plan.
    await job("reload", "a.service", "running");
    await expect.poll(() => existsSync(path("up"))).toBe(true);
    if (when === "before") loseManager();
    const ended = evict();
    await expect.poll(() => readFileSync(path("out"), "utf8")).toBe("first\n");
    loseManager();
    writeFileSync(path("go"), "");
    await ended;
    expect(readFileSync(path("out"), "utf8")).toBe(`first\n${mainPid}\nsignal\npost\n`);
  });

  test("prepares the environment, limits and streams of a process", async () => {
    const { job, path } = machine({
      "a.service": `[Service]\nType=oneshot\nEnvironmentFile=DIR/env\nLimitNOFILE=64\nUMask=027\nWorkingDirectory=/usr\nStandardInputText=in
        StandardOutput=file:DIR/out\nExecStart=@sh name -c 'cat; echo $0 $A $SHIM_POD; ulimit -n; umask; pwd >&2'`,
    });
    writeFileSync(path("env"), "A='é %'\n");
    await job("start", "a.service", "dead");
    expect(readFileSync(path("out"), "utf8")).toBe("in\nname é %\n64\n0027\n/usr\n");
  });

  test.for([
    ["ExecStart=DIR/missing", "exit-code", 203],
    ["ExecStart=true\nWorkingDirectory=DIR/missing", "exit-code", 200],
    ["ExecStart=true\nEnvironmentFile=DIR/missing", "resources", undefined],
  ] as const)("fails %j with %s %s", async ([lines, result, status]) => {
    const { state } = await machine({ "a.service": `[Service]\nType=exec\n${lines}` }).job(
      "start",
      "a.service",
      "failed",
    );
    expect([state.result, state.main?.status]).toEqual([result, status]);
  });

  test("creates RuntimeDirectory= for a run and removes it afterwards", async () => {
    const lines = `RuntimeDirectory=revoada-test-${process.pid}\nExecStart=sh -c 'touch $RUNTIME_DIRECTORY/a && printf $RUNTIME_DIRECTORY >DIR/out'`;
    const { job, path } = machine({ "a.service": `[Service]\nType=oneshot\n${lines}` });
    await job("start", "a.service", "dead");
    expect(existsSync(readFileSync(path("out"), "utf8"))).toBe(false);
  });

  test("checks conditions on the machine", async () => {
    const conditions = [
      "PathIsDirectory=DIR",
      "DirectoryNotEmpty=DIR",
      "FileIsExecutable=/bin/sh",
      "PathExists=!DIR",
      "Memory=>1M",
      "KernelVersion=<2",
    ];
    const { state } = await machine({ "a.target": `[Unit]\nCondition${conditions.join("\nCondition")}` }).job(
      "start",
      "a.target",
      "dead",
    );
    expect(state.conditionResults).toEqual([true, false, true, false, true, false]);
  });

  test("adopts a forked daemon, and reports an exit that happened while no manager was connected", async () => {
    const host = machine({
      "a.service":
        "[Service]\nType=forking\nPIDFile=DIR/pid\nExecStart=sh -c 'sleep 60 & echo $! >DIR/other; sleep 60 & echo $! >DIR/pid'",
    });
    const { mainPid } = await host.job("start", "a.service", "running");
    expect(mainPid).toBe(Number.parseInt(readFileSync(host.path("pid"), "utf8")));
    await host.whileDisconnected(
      async () => process.kill(mainPid, "SIGKILL") && vi.waitUntil(() => !existsSync(`/proc/${mainPid}`), 20_000),
    );
    expect((await host.reach("a.service", "failed")).state.main).toMatchObject({ code: 2, status: 9 });
    expect(existsSync(`/proc/${readFileSync(host.path("other"), "utf8").trim()}`)).toBe(false);
  });

  test.skipIf(!hasNotify)("receives notifications and enforces the watchdog", async () => {
    const unit =
      "[Service]\nType=notify\nNotifyAccess=all\nWatchdogSec=50ms\nLimitCORE=0\nExecStart=sh -c 'systemd-notify --ready --status=up; sleep 60'";
    expect((await machine({ "a.service": unit }).job("start", "a.service", "failed")).state).toMatchObject({
      result: "watchdog",
      statusText: "up",
    });
  });

  test.for([
    ["yes", "a@.service", "ExecStart=echo connection\nStandardInput=socket", "connection\n"],
    [
      "no",
      "a.service",
      `ExecStart=:perl -e 'open S, "<&=3"; accept C, S; print C $ENV{LISTEN_PID} == $$ && $ENV{LISTEN_FDNAMES}'`,
      "a.socket",
    ],
  ] as const)("hands a socket with Accept=%s to its service", async ([accept, name, lines, answer]) => {
    const { job, path } = machine({
      "a.socket": `[Socket]\nListenStream=DIR/run/s\nAccept=${accept}`,
      [name]: `[Service]\n${lines}`,
    });
    await job("start", "a.socket", "listening");
    expect([await text(connect(path("run/s"))), await text(connect(path("run/s")))]).toEqual([answer, answer]);
    await job("stop", "a.socket", "dead");
    await expect(once(connect(path("run/s")), "connect")).rejects.toThrow(/ECONNREFUSED/);
  });

  test.for(["PathExists=DIR/new", "DirectoryNotEmpty=DIR", "PathChanged=DIR"])(
    "starts a service on %s",
    async (line) => {
      const { job, path, reach } = machine({
        "a.path": `[Path]\n${line}`,
        "a.service": "[Service]\nExecStart=sleep 60",
      });
      await job("start", "a.path", "waiting");
      writeFileSync(path("new"), "");
      expect((await reach("a.service", "running")).state.activation).toContain("TRIGGER_UNIT=a.path");
    },
  );
});
