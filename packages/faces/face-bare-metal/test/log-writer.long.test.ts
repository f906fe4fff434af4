import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import type { RunStatus } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { processRuntime } from "@revoada/workload/agent";
import type { FaceWorkerContext, ProgramSpec } from "@revoada/workload/internal/controller";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { processConfig } from "../src/config/process-config.ts";
import { programSpec } from "../src/process/command.ts";
import { LogWriter } from "../src/process/log-writer.ts";
import { ProcessOutput } from "../src/process/output.ts";
import { temporaryDirectory, testSignal } from "./support.ts";

async function fixture(options: Record<string, string>) {
  const directory = temporaryDirectory();
  const signal = testSignal();
  const uid = "pod";
  const runtime = await processRuntime({
    directory: join(directory, "run"),
    address: "127.0.0.1",
    users: { allowNodeUser: true },
    controlGroups: false,
  });
  onTestFinished(() => runtime.shutdown({ graceMs: 0 }));
  await runtime.prepare({ id: uid, name: "a", namespace: "default", ports: [], hostNetwork: true });
  const runs = new Map<string, RunStatus>();
  runtime.onExit((run) => run && runs.set(run.program, run));
  const start = async (spec: ProgramSpec) => {
    const defaults = { run: (runs.get(spec.name)?.run ?? -1) + 1, args: [], mounts: [], limits: {}, stdin: false };
    const run = await runtime.start(uid, { ...defaults, environment: {}, ...spec, exclusive: false }, { signal });
    return runs.set(spec.name, run) && run;
  };
  const event = vi.fn<FaceWorkerContext["event"]>();
  const parts = { uid, runtime, directory, signal, start, event, runs: () => runs, clock: systemClock() };
  const context = { ...parts, nodeName: "n1" } as unknown as FaceWorkerContext;
  const config = processConfig({ process_name: "a", command: "true", directory, ...options });
  const output = new ProcessOutput(context, config);
  const run = async () => {
    await output.copy(await start(programSpec(config, "a", "n1")), () => {});
    await output.finish();
  };
  return {
    context,
    config,
    run,
    event,
    directory,
    read: (name: string) => readFileSync(join(directory, name), "utf8"),
  };
}

describe.skipIf(process.platform !== "linux")("log files", () => {
  test("get the output of every run, by channel", async () => {
    const { run, read } = await fixture({
      command: "sh -c 'echo out; echo err >&2'",
      stdout_logfile: "%(host_node_name)s.log",
      stderr_logfile: "-errors",
    });
    await run();
    await run();
    expect([read("n1.log"), read("-errors")]).toEqual(["out\nout\n", "err\nerr\n"]);
  });

  test("are rotated, and the oldest backup is dropped", async () => {
    const { context, config, read, directory } = await fixture({
      stdout_logfile: "a",
      stdout_logfile_maxbytes: "3",
      stdout_logfile_backups: "2",
    });
    for (const text of ["one", "two", "three", "4"]) {
      const writer = LogWriter.of(context, config, "stdout")!;
      await writer.write(Buffer.from(text));
      await writer.close();
    }
    expect(["a", "a.1", "a.2"].map(read)).toEqual(["4", "three", "two"]);
    expect(existsSync(join(directory, "a.3"))).toBe(false);
  });

  test("leave no file open when the pod is removed while its process runs", async () => {
    const { context, config, directory } = await fixture({ stdout_logfile: "a" });
    const targetOf = (link: string) => (existsSync(link) ? readlinkSync(link) : "");
    const openLogs = () =>
      readdirSync("/proc/self/fd")
        .map((fd) => targetOf(`/proc/self/fd/${fd}`))
        .filter((path) => path.startsWith(directory) && path.endsWith("/0.log"));
    const removal = new AbortController();
    const writer = LogWriter.of({ ...context, signal: removal.signal }, config, "stdout")!;
    await writer.write(Buffer.from("one"));
    expect(openLogs()).not.toEqual([]);
    removal.abort();
    await expect.poll(openLogs).toEqual([]);
  });

  test("that cannot be written give an event, and the output is kept", async () => {
    const { run, read, event } = await fixture({ command: "echo out", stdout_logfile: "missing/a" });
    await run();
    expect(read("stdout.log")).toBe("out\n");
    await vi.waitFor(() => expect(event).toHaveBeenCalledWith("Warning", "LogFileFailed", expect.any(String)));
  });
});
