import { PodRuntimeError, type RunStatus, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { ProcessMachine } from "../src/process/machine.ts";
import { initialReport, type ProcessReport, type ProcessSpec } from "../src/process/state.ts";
import { testSignal } from "./support.ts";

function supervise(options: Record<string, string>, report: ProcessReport = initialReport, run?: RunStatus) {
  const clock = virtualClock();
  const spec: ProcessSpec = {
    group: "a",
    groupPriority: 1,
    name: "a",
    options: { process_name: "a", command: "x", ...options },
    request: { serial: 1, action: "start" },
  };
  const exit = (result: Partial<RunStatus>) => {
    run = { ...run!, state: "exited", finishedMs: clock.wallMs(), ...result };
    machine.wake();
  };
  const host = {
    clock,
    logger: silentLogger,
    signal: testSignal(),
    spawns: 0,
    failure: undefined as Error | undefined,
    latestRun: () => run,
    async spawn(): Promise<RunStatus> {
      if (host.failure) throw host.failure;
      return (run = {
        pod: "p",
        program: "main",
        run: 0,
        state: "running",
        pid: ++host.spawns,
        startedMs: clock.wallMs(),
        notes: [],
      });
    },
    kill: async () => exit({ signal: "SIGTERM" }),
    publish: () => undefined,
  };
  const machine = new ProcessMachine(host, spec, report);
  machine.wake();
  const request = (serial: number, action: "start" | "stop") => machine.wake({ ...spec, request: { serial, action } });
  const stateAfter = (ms: number) => clock.advanceAsync(ms).then(() => machine.report.state);
  return { host, machine, exit, request, stateAfter };
}

async function running(options = {}) {
  const process = supervise(options);
  expect([await process.stateAfter(999), await process.stateAfter(1)]).toEqual(["STARTING", "RUNNING"]);
  return process;
}

test("early exits back off for 1 s, then 2 s, and end in FATAL", async () => {
  const { exit, stateAfter, machine } = supervise({ startretries: "2" });
  await stateAfter(0);
  for (const delayMs of [1000, 2000]) {
    exit({ exitCode: 0 });
    expect([await stateAfter(delayMs - 1), await stateAfter(1)]).toEqual(["BACKOFF", "STARTING"]);
  }
  exit({ exitCode: 0 });
  expect([await stateAfter(60_000), machine.report.startResult]).toEqual(["FATAL", "SPAWN_ERROR"]);
});

test.each([
  ["unexpected", { exitCode: 0 }, 1],
  ["unexpected", { exitCode: 1 }, 2],
  ["true", { exitCode: 0 }, 2],
  ["false", { signal: "SIGKILL" }, 1],
  ["false", { signal: "SIGTERM", cause: "session-ended" }, 2],
] as const)("autorestart=%s and exit %j give %i spawns", async (autorestart, result, spawns) => {
  const { exit, stateAfter, host } = await running({ autorestart });
  exit(result);
  await stateAfter(5000);
  expect(host.spawns).toBe(spawns);
});

test("a stopped process stays stopped despite autorestart", async () => {
  const { request, stateAfter } = await running({ autorestart: "true" });
  request(2, "stop");
  expect(await stateAfter(5000)).toBe("STOPPED");
});

test("a stop and a start that arrive together restart the process", async () => {
  const { request, stateAfter, host } = await running();
  request(3, "start");
  expect([await stateAfter(5000), host.spawns]).toEqual(["RUNNING", 2]);
});

test("an unavailable runtime does not use up the retries", async () => {
  const { stateAfter, host } = supervise({ startretries: "0" });
  host.failure = new PodRuntimeError("RUNTIME_UNAVAILABLE", "down");
  expect(await stateAfter(10_000)).toBe("STARTING");
  host.failure = undefined;
  expect(await stateAfter(2000)).toBe("RUNNING");
});

test("a restarted daemon adopts the process, and another node starts it again", async () => {
  const { machine, host } = await running();
  const adopted = supervise({}, machine.report, host.latestRun());
  const moved = supervise({ autorestart: "false" }, machine.report);
  expect([await adopted.stateAfter(5000), adopted.host.spawns]).toEqual(["RUNNING", 0]);
  expect([await moved.stateAfter(5000), moved.host.spawns]).toEqual(["RUNNING", 1]);
});

test.each(["STOPPED", "EXITED", "FATAL"] as const)(
  "a process that was %s is not started on another node",
  async (state) => {
    expect(await supervise({}, { ...initialReport, serial: 1, state }).stateAfter(5000)).toBe(state);
  },
);
