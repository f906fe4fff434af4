import { join } from "node:path";
import { PodRuntimeError, type RunStatus } from "@revoada/fabric";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";
import { expect, test } from "vitest";
import { reportAnnotation } from "../src/scheduler/pods.ts";
import { podWorker } from "../src/worker.ts";
import { job } from "./support/jobs.ts";
import { cluster } from "./support/simulated.ts";

/** The worker of a job's only allocation, whose task has no restart attempts, on a node that starts no real process. */
async function startedTask(Type: string) {
  const nomad = await cluster("a");
  await nomad.run(job({ Type }, { RestartPolicy: { Attempts: 0 } }));
  const [pod] = await nomad.objects("Pod");
  const runs = new Map<string, RunStatus>();
  const node = { hasSession: true, hasVolume: true, starts: 0 };
  const context = {
    ...nomad.context,
    uid: pod.metadata.uid,
    directory: join(nomad.directory, pod.metadata.uid),
    runsAsNodeUser: true,
    pod: () => pod,
    runs: () => runs,
    report: () => undefined,
    start: async ({ name }: { name: string }) => {
      if (!node.hasSession) throw new PodRuntimeError("RUNTIME_SESSION_ENDED", "no session");
      if (!node.hasVolume) throw new PodRuntimeError("RUNTIME_VOLUME_NOT_READY", "not attached");
      node.starts += 1;
      const startedMs = nomad.clock.wallMs() + node.starts;
      const run: RunStatus = { pod: "", program: name, run: 0, state: "running", startedMs, notes: [] };
      runs.set(name, run);
      return run;
    },
  } as unknown as FaceWorkerContext;
  let worker = podWorker(context);
  const state = () => JSON.parse(worker.annotations?.()[reportAnnotation] ?? "{}").tasks?.t;
  const until = async (isReached: () => boolean) => {
    while (!isReached()) await nomad.pass(0);
  };
  await until(() => state()?.State === "running");
  const endSession = () => {
    node.hasSession = false;
    const run = { ...runs.get("t"), state: "exited", exitCode: 0, cause: "session-ended" } as RunStatus;
    runs.set("t", run);
    worker.onRun(run);
  };
  const reboot = () => {
    runs.clear();
    worker = podWorker(context);
  };
  const readiness = () => worker.status?.({}).conditions?.find(({ type }) => type === "Ready")?.status;
  return { nomad, node, state, until, endSession, reboot, readiness };
}

test("a service task that was stopped for lack of a session waits for the next one, and uses no restart attempt", async () => {
  const { nomad, node, state, until, endSession } = await startedTask("service");
  endSession();
  await until(() => state().State === "pending");
  for (let minute = 0; minute < 5; minute += 1) await nomad.pass(60);
  expect(state()).toMatchObject({ State: "pending", Failed: false });
  node.hasSession = true;
  await nomad.pass(1);
  await until(() => state().State === "running");
  expect(node.starts).toBe(2);
});

test.for(["endSession", "reboot"] as const)(
  "a batch task without restart attempts fails after %s, and does not run again",
  async (fault) => {
    const task = await startedTask("batch");
    task[fault]();
    await task.until(() => task.state()?.State === "dead");
    expect([task.state().Failed, task.node.starts]).toEqual([true, 1]);
  },
);

test("a service task starts again after a reboot", async () => {
  const { node, state, until, reboot } = await startedTask("service");
  reboot();
  await until(() => node.starts === 2);
  expect(state()).toMatchObject({ State: "running", Failed: false });
});

test("a task waits for its volume, says so once, and uses no restart attempt", async () => {
  const { nomad, node, state, until, reboot } = await startedTask("service");
  node.hasVolume = false;
  reboot();
  const notes = () => state()?.Events.filter((event: any) => event.DisplayMessage === "not attached") ?? [];
  await until(() => notes().length > 0);
  for (let minute = 0; minute < 3; minute += 1) await nomad.pass(60);
  expect([state().Failed, notes().length]).toEqual([false, 1]);
  node.hasVolume = true;
  await nomad.pass(2);
  await until(() => node.starts === 2);
});

test("after a reboot, the pod is not ready until its task has started again", async () => {
  const { nomad, node, state, until, reboot, readiness } = await startedTask("service");
  await until(() => readiness() === "True");
  node.hasVolume = false;
  reboot();
  await until(() => state()?.Events.some((event: any) => event.DisplayMessage === "not attached") === true);
  expect(readiness()).toBe("False");
  node.hasVolume = true;
  await nomad.pass(2);
  await until(() => readiness() === "True");
  expect(node.starts).toBe(2);
});
