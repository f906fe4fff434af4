import { check, equal, rejects } from "../case.ts";
import { type Body, endOf, logOf, pod, runToEnd, untilLogged } from "./kit.ts";

const hour = 3_600_000;

export const runCases: Readonly<Record<string, Body>> = {
  async "a program that ends tells its exit code"(fixture) {
    const { state, exitCode, signal, cause } = await runToEnd(fixture, fixture.shell("main", "exit 3"));
    equal(
      { state, exitCode, signal, cause },
      { state: "exited", exitCode: 3, signal: undefined, cause: undefined },
      "end",
    );
  },

  async "arguments, environment and working directory reach the program unchanged"(fixture) {
    const value = 'it\'s "$HOME" `id`\n* \\ end';
    const spec = {
      ...fixture.shell("main", 'printf "%s|%s|%s\\n" "$ODD" "$1" "$PWD"'),
      args: ["sh", value],
      environment: { ODD: value },
      workingDirectory: "/usr",
    };
    await runToEnd(fixture, spec);
    equal(await logOf(fixture, "main"), `${value}|${value}|/usr\n`, "output");
  },

  async "a command that is not there rejects, and leaves no run"(fixture) {
    const { runtime, time } = fixture;
    await runtime.prepare(pod);
    const spec = { ...fixture.shell("main", ""), command: ["no-such-command-anywhere"] };
    await time.run(rejects(runtime.start(pod.id, spec), ["RUNTIME_COMMAND_NOT_FOUND"], "start"));
    equal((await runtime.pods())[0]?.runs, [], "runs");
  },

  async "a start in a pod that was not prepared rejects"(fixture) {
    const start = fixture.runtime.start("nobody", fixture.shell("main", "exit 0"));
    await fixture.time.run(rejects(start, ["RUNTIME_POD_NOT_FOUND"], "start"));
  },

  async "the same run asked for twice starts once"(fixture) {
    const { runtime } = fixture;
    const spec = fixture.shell("main", "echo started; exec sleep 3600");
    await runtime.prepare(pod);
    const first = await runtime.start(pod.id, spec);
    const second = await runtime.start(pod.id, spec);
    equal(second.startedMs, first.startedMs, "start time");
    await untilLogged(fixture, "main", "started");
    await runtime.stop(pod.id, "main", { graceMs: 0 });
    equal(await logOf(fixture, "main"), "started\n", "output");
  },

  async "stop sends SIGTERM, and the program ends in its own way"(fixture) {
    const { runtime, time } = fixture;
    const spec = fixture.shell("main", "trap 'echo bye; exit 7' TERM; echo ready; while :; do sleep 0.05; done");
    await runtime.prepare(pod);
    const end = endOf(runtime, spec);
    await runtime.start(pod.id, spec);
    await untilLogged(fixture, "main", "ready");
    await time.run(runtime.stop(pod.id, "main", { graceMs: hour }));
    const { exitCode, cause } = await time.run(end);
    equal({ exitCode, cause }, { exitCode: 7, cause: "stopped" }, "end");
    equal(await logOf(fixture, "main"), "ready\nbye\n", "output");
  },

  async "a program that ignores SIGTERM is killed after its grace period"(fixture) {
    const { runtime, time } = fixture;
    const spec = fixture.shell("main", "trap '' TERM; echo ready; while :; do sleep 0.05; done");
    await runtime.prepare(pod);
    const end = endOf(runtime, spec);
    await runtime.start(pod.id, spec);
    await untilLogged(fixture, "main", "ready");
    await time.run(runtime.stop(pod.id, "main", { graceMs: 100 }));
    const { exitCode, signal } = await time.run(end);
    equal({ exitCode, signal }, { exitCode: 137, signal: "SIGKILL" }, "end");
  },

  async "a child that left the session ends with its program"(fixture) {
    if (!fixture.runtime.manifest.containment) return;
    const { runtime, time } = fixture;
    const spec = fixture.shell("main", "setsid sleep 3600.25 & echo ready; wait");
    await runtime.prepare(pod);
    await runtime.start(pod.id, spec);
    await untilLogged(fixture, "main", "ready");
    await time.until(() => fixture.processes("3600.25") > 0);
    await time.run(runtime.stop(pod.id, "main", { graceMs: 100 }));
    equal(fixture.processes("3600.25"), 0, "processes that are left");
  },

  async "a program that wants more memory than its limit is killed, and the cause is reported"(fixture) {
    if (!fixture.runtime.manifest.memoryLimits) return;
    // The shell itself holds the text: no other program is needed.
    const script = "x=0123456789abcdef; while :; do x=$x$x; done";
    const { cause } = await runToEnd(fixture, {
      ...fixture.shell("main", script),
      limits: { memoryBytes: 32 * 1024 * 1024 },
    });
    equal(cause, "out-of-memory", "cause");
  },

  async "an exclusive program does not start without a session"(fixture) {
    const { runtime, time } = fixture;
    if (!runtime.manifest.sessions) return;
    await runtime.prepare(pod);
    const spec = { ...fixture.shell("main", "exec sleep 3600"), exclusive: true };
    await time.run(rejects(runtime.start(pod.id, spec), ["RUNTIME_SESSION_ENDED"], "start"));
  },

  async "an exclusive program is killed when its session is not extended, whatever it does with SIGTERM"(fixture) {
    const { runtime, time } = fixture;
    if (!runtime.manifest.sessions) return;
    await runtime.prepare(pod);
    const spec = { ...fixture.shell("main", "trap '' TERM; while :; do sleep 0.05; done"), exclusive: true };
    const other = fixture.shell("other", "exec sleep 3600");
    await runtime.extendSession(process.hrtime.bigint() + 120_000_000_000n);
    const end = endOf(runtime, spec);
    await runtime.start(pod.id, spec);
    await runtime.start(pod.id, other);
    const untilNs = process.hrtime.bigint() + 5_500_000_000n;
    await runtime.extendSession(untilNs);
    const { cause, signal } = await time.run(end);
    equal({ cause, signal }, { cause: "session-ended", signal: "SIGKILL" }, "end");
    check(process.hrtime.bigint() < untilNs, "the program outlived the session");
    const runs = (await runtime.pods())[0]?.runs ?? [];
    equal(
      runs.find(({ program }) => program === "other")?.state,
      "running",
      "state of a program that is not exclusive",
    );
  },
};
