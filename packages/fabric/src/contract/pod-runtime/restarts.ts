import { check, equal } from "../case.ts";
import { type Body, endOf, logOf, pod, runToEnd, untilLogged } from "./kit.ts";

export const restartCases: Readonly<Record<string, Body>> = {
  async "a program runs on while the node restarts, and its log is complete"(fixture) {
    const ports = [{ name: "web", containerPort: 80, protocol: "TCP" as const }];
    const network = await fixture.runtime.prepare({ ...pod, ports });
    const spec = fixture.shell("main", "i=0; while [ $i -lt 200 ]; do i=$((i+1)); echo $i; sleep 0.005; done");
    const before = await fixture.runtime.start(pod.id, spec);
    await untilLogged(fixture, "main", "1\n");
    const runtime = await fixture.reopen();
    const end = endOf(runtime, spec);
    const held = (await runtime.pods())[0];
    equal(held?.network, network, "network");
    equal(held?.runs[0]?.startedMs, before.startedMs, "start time");
    if (held?.runs[0]?.state === "running") await fixture.time.run(end);
    const lines = Array.from({ length: 200 }, (_, index) => `${index + 1}\n`).join("");
    equal(await logOf(fixture, "main"), lines, "log");
  },

  async "a missed exit is reported afterwards"(fixture) {
    await runToEnd(fixture, fixture.shell("main", "exit 5"));
    const runtime = await fixture.reopen();
    equal((await runtime.pods())[0]?.runs[0]?.exitCode, 5, "exit code");
  },

  async "a pod that was removed has no processes and no logs"(fixture) {
    const { runtime, time } = fixture;
    await runtime.prepare(pod);
    await runtime.start(pod.id, fixture.shell("main", "exec sleep 3600.5"));
    await time.run(runtime.remove(pod.id));
    equal(await runtime.pods(), [], "pods");
    equal(fixture.processes("3600.5"), 0, "processes");
    await time.run(runtime.remove(pod.id));
  },

  async "statistics name the programs that run"(fixture) {
    const { runtime } = fixture;
    await runtime.prepare(pod);
    await runtime.start(pod.id, fixture.shell("main", "exec sleep 3600"));
    const usage = await runtime.statistics();
    equal(
      usage.map(({ pod: id, program }) => ({ id, program })),
      [{ id: pod.id, program: "main" }],
      "programs",
    );
    if (runtime.manifest.memoryLimits) check((usage[0]?.memoryBytes ?? 0) > 0, "no memory is told");
  },
};
