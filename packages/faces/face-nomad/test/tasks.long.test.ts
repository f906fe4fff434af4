import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, promises, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { syncBuiltinESMExports } from "node:module";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { WebSocket } from "ws";
import { Cluster } from "./support/cluster.ts";
import { job, readyNode, second, task } from "./support/jobs.ts";

const batch = (...Tasks: object[]) =>
  job({ Type: "batch" }, { Tasks, RestartPolicy: { Attempts: 0 }, ReschedulePolicy: { Attempts: 0 } });
const hook = (Name: string, script: string, Hook: string, Sidecar = false) =>
  task(script, { Name, Lifecycle: { Hook, Sidecar } });
const types = (allocation: any, name = "t") => allocation.TaskStates[name].Events.map(({ Type }: any) => Type);

async function waitingReasons(nomad: Cluster): Promise<string[]> {
  const [{ status }] = await nomad.objects("Pod");
  return status.containerStatuses.flatMap(({ state }: any) => state.waiting?.reason ?? []);
}

async function running(submitted: object) {
  const nomad = await new Cluster().start();
  const restartAgent = await nomad.addProcessNode();
  await nomad.run(submitted);
  const allocation = (matches: (one: any) => unknown) => nomad.until("job/web/allocations", (all) => all.find(matches));
  const reaches = (status: string) => allocation(({ ClientStatus }) => ClientStatus === status);
  /** Follows the task's output until it contains `end`. */
  const output = async ({ ID }: any, end: string) => {
    let text = "";
    for await (const chunk of (await nomad.fetch(`client/fs/logs/${ID}?task=t&type=stdout&plain=true&follow=true`))
      .body!) {
      text += Buffer.from(chunk).toString();
      if (text.includes(end)) break;
    }
    return text;
  };
  return { nomad, restartAgent, allocation, reaches, output };
}

const onLinux = describe.skipIf(process.platform !== "linux");

onLinux("the lifecycle of tasks", () => {
  test("hooks run in order, and sidecars end with the main task", async () => {
    const note = "echo $NOMAD_TASK_NAME >> $NOMAD_ALLOC_DIR/order";
    const { nomad, reaches } = await running(
      batch(
        hook("after", note, "poststop"),
        task(note),
        hook("before", note, "prestart"),
        hook("side", "exec sleep 600", "prestart", true),
      ),
    );
    const done = await reaches("complete");
    expect(await nomad.get(`client/fs/cat/${done.ID}?path=alloc/order`)).toBe("before\nt\nafter\n");
    expect(types(done, "side")).toContain("Killed");
    const [{ status }] = await nomad.objects("Pod");
    expect([status.phase, status.containerStatuses.at(-1).state.terminated.reason]).toEqual(["Succeeded", "Completed"]);
  });

  test("a failed prestart task keeps the main task from starting", async () => {
    const { nomad, reaches } = await running(batch(task(), hook("before", "exit 1", "prestart")));
    expect(types(await reaches("failed"))).toEqual(["Received", "Sibling Task Failed", "Killing"]);
    expect(await waitingReasons(nomad)).toEqual(["Error"]);
  });

  test("the pod of an allocation that is stopped before its main task starts is shown as completed", async () => {
    const { nomad, allocation, reaches } = await running(batch(task(), hook("before", "exec sleep 600", "prestart")));
    await allocation(({ TaskStates }) => TaskStates?.before?.State === "running");
    await nomad.call("DELETE", "job/web");
    await reaches("complete");
    expect(await waitingReasons(nomad)).toEqual(["Completed"]);
  });

  test("a task is restarted by its policy, and the logs of all runs are kept", async () => {
    const { reaches, output } = await running(
      batch(task("echo run; exit 7", { RestartPolicy: { Attempts: 2, Delay: 1 } })),
    );
    const failed = await reaches("failed");
    expect(failed.TaskStates.t.Restarts).toBe(2);
    expect(await output(failed, "the end")).toBe("run\nrun\nrun\n");
  });

  test("a task survives a restart of the agent and can then be stopped", async () => {
    const { nomad, reaches, restartAgent } = await running(job());
    await reaches("running");
    await restartAgent();
    await nomad.call("DELETE", "job/web");
    expect(types(await reaches("complete"))).toEqual([
      "Received",
      "Task Setup",
      "Started",
      "Killing",
      "Terminated",
      "Killed",
    ]);
  });
});

onLinux("disk pressure", () => {
  test("fails the allocation that fills the disk, and spares a larger sticky disk", async () => {
    const writes = (size: string) => task(`head -c ${size} /dev/urandom >local/file; echo done; exec sleep 600`);
    const { nomad, reaches, output, restartAgent } = await running(
      batch(writes("1M"), hook("after", "true", "poststop")),
    );
    await nomad.run(job({ ID: "kept", Name: "kept" }, { EphemeralDisk: { Sticky: true }, Tasks: [writes("2M")] }));
    const kept = await nomad.until("job/kept/allocations", (all) =>
      all.find((one: any) => one.ClientStatus === "running"),
    );
    for (const one of [kept, await reaches("running")]) await output(one, "done");
    const statfs = vi.spyOn(promises, "statfs").mockResolvedValue({ bsize: 1024, blocks: 10_240, bavail: 0 } as never);
    syncBuiltinESMExports();
    onTestFinished(() => {
      statfs.mockRestore();
      syncBuiltinESMExports();
    });
    await restartAgent({ disk: {} });
    const failed = await reaches("failed");
    expect(JSON.stringify(failed.TaskStates.t.Events)).toContain("Evicted: less than 1Mi free");
    const hasFile = ({ ID }: any) => existsSync(join(nomad.directory, "pods/pods", ID, "allocation/t/local/file"));
    await expect.poll(() => [failed, kept].map(hasFile), { timeout: 10_000 }).toEqual([false, true]);
  });

  test("keeps new allocations off the node until it ends", async () => {
    const nomad = await new Cluster().start();
    const node = readyNode("one", "1".repeat(64));
    const taints = [{ key: "node.kubernetes.io/disk-pressure", effect: "NoSchedule" }];
    await nomad.store({ ...node, spec: { ...node.spec, taints } });
    await nomad.run(job());
    expect(await nomad.get("job/web/allocations")).toEqual([]);
    await nomad.store(node);
    expect(await nomad.get("job/web/allocations")).toHaveLength(1);
  });
});

test.each([
  ["cri", 1],
  ["process", 0],
])("a node whose runtime %s is broken gets %i allocations of a process", async (value, count) => {
  const nomad = await new Cluster().start();
  const node = readyNode("one", "1".repeat(64));
  const taints = [{ key: "node.kubernetes.io/not-ready", value, effect: "NoSchedule" }];
  const conditions = [{ type: "Ready", status: "False", reason: "CannotStartPods" }];
  await nomad.store({ ...node, spec: { ...node.spec, taints }, status: { ...node.status, conditions } });
  await nomad.run(job());
  expect(await nomad.get("job/web/allocations")).toHaveLength(count);
});

onLinux("recovery of tasks", () => {
  test("a sticky disk passes to the replacement", async () => {
    const version = (word: string) =>
      job(
        {},
        {
          EphemeralDisk: { Sticky: true },
          Tasks: [task(`echo ${word} >> local/seen; cat local/seen; exec sleep 600`)],
        },
      );
    const { nomad, reaches, allocation, output } = await running(version("one"));
    await output(await reaches("running"), "one");
    await nomad.run(version("two"));
    expect(await output(await allocation((one) => one.JobVersion === 1 && one.ClientStatus === "running"), "two")).toBe(
      "one\ntwo\n",
    );
  });

  test("a failing check restarts the task and leaves the allocation unhealthy", async () => {
    const Checks = [{ Type: "tcp", Interval: second, Timeout: second, CheckRestart: { Limit: 1, Grace: 0 } }];
    const { reaches } = await running(
      job(
        { Update: { MinHealthyTime: 0 } },
        {
          RestartPolicy: { Attempts: 0 },
          Networks: [{ DynamicPorts: [{ Label: "http" }] }],
          Services: [{ Provider: "nomad", PortLabel: "http", Checks }],
        },
      ),
    );
    const failed = await reaches("failed");
    expect(types(failed)).toContain("Restart Signaled");
    expect(failed.DeploymentStatus.Healthy).toBe(false);
  });
});

onLinux("the inputs of tasks", () => {
  test.each([
    ["a template", ""],
    ["a template that needs a thread", "{{ range loop 300 }}{{ range loop 300 }}{{ end }}{{ end }}"],
  ])("%s waits for its variable, and restarts the task when a service appears", async (_, loops) => {
    const EmbeddedTmpl =
      loops +
      'WORD="{{ with nomadVar "nomad/jobs/web" }}{{ .word }}{{ end }}{{ range nomadService "db" }} {{ .Address }}{{ end }}"';
    const { nomad, allocation, reaches, output } = await running(
      job(
        {},
        {
          Tasks: [
            task("echo $WORD; exec sleep 600", {
              Templates: [{ EmbeddedTmpl, DestPath: "${NOMAD_SECRETS_DIR}/env", Envvars: true, Splay: 0 }],
            }),
          ],
        },
      ),
    );
    await allocation((one) => one.TaskStates && types(one).includes("Template"));
    await nomad.put("var/nomad/jobs/web", { Items: { word: "hello" } });
    const started = await reaches("running");
    await output(started, "hello");
    const followed = output(started, "127");
    await nomad.run(job({ ID: "db" }, { Services: [{ Name: "db", Provider: "nomad" }] }));
    expect(await followed).toBe("hello\nhello 127.0.0.1\n");
    await expect(nomad.get(`client/fs/readat/${started.ID}?path=t/secrets/env`)).rejects.toThrow("prohibited");
  });

  const script = "#!/bin/sh\n";
  test.each([
    ["matches", script, "complete"],
    ["differs", "other", "failed"],
  ])("an artifact whose checksum %s decides the allocation", async (_, hashed, status) => {
    const server = createServer((_request, response) => response.end(script)).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const artifact = {
      GetterSource: `http://127.0.0.1:${(server.address() as AddressInfo).port}/tool`,
      GetterOptions: { checksum: `sha256:${createHash("sha256").update(hashed).digest("hex")}` },
    };
    const { reaches } = await running(batch(task("", { Config: { command: "tool" }, Artifacts: [artifact] })));
    expect(types(await reaches(status))).toContain(status === "failed" ? "Failed Artifact Download" : "Started");
  });
});

onLinux("access to a task", () => {
  test("symbolic links do not lead reads or templates out of the allocation", async () => {
    const { directory } = new Cluster();
    writeFileSync(join(directory, "private"), "private");
    const { nomad, reaches } = await running(
      batch(
        hook("link", `ln -s ${directory} ../alloc/out`, "prestart"),
        task("", { Templates: [{ EmbeddedTmpl: "x", DestPath: "../alloc/out/planted" }] }),
      ),
    );
    const { ID } = await reaches("failed");
    expect(existsSync(join(directory, "planted"))).toBe(false);
    await expect(nomad.get(`client/fs/readat/${ID}?path=alloc/out/private`)).rejects.toThrow("escapes");
  });

  test("a secret is awaited and interpolated, and a template with once keeps its first output", async () => {
    const EmbeddedTmpl = '{{ with nomadVar "nomad/jobs/web" }}{{ .word }}{{ end }} ';
    const Templates = [
      { EmbeddedTmpl, DestPath: "local/once", Once: true },
      { EmbeddedTmpl, DestPath: "local/always", Splay: 0 },
    ];
    const script = "cat local/once local/always; echo $WORD $(env | grep -c ^secret); exec sleep 600";
    const Secrets = [{ Name: "db", Provider: "nomad", Path: "nomad/jobs/web" }];
    const { nomad, allocation, reaches, output } = await running(
      job({}, { Tasks: [task(script, { Templates, Secrets, Env: { WORD: "${secret.db.word}" } })] }),
    );
    await allocation((one) => one.TaskStates && types(one).includes("Template"));
    await nomad.put("var/nomad/jobs/web", { Items: { word: "a" } });
    const started = await reaches("running");
    await output(started, "0\n");
    const followed = output(started, "b a 0\n");
    await nomad.put("var/nomad/jobs/web", { Items: { word: "b" } });
    expect(await followed).toBe("a a a 0\na b a 0\n");
  });

  test("an action is listed and runs its command", async () => {
    const Actions = [{ Name: "greet", Command: "echo", Args: ["-n", "hi"] }];
    const { nomad, reaches } = await running(job({}, { Tasks: [task(undefined, { Actions })] }));
    expect(await nomad.get("job/web/actions")).toEqual([{ ...Actions[0], TaskName: "t", TaskGroupName: "g" }]);
    const { ID } = await reaches("running");
    const socket = new WebSocket(`${nomad.url}/v1/job/web/action?task=t&action=greet&allocID=${ID}`);
    expect(JSON.parse(String((await once(socket, "message"))[0]))).toEqual({ stdout: { data: "aGk=" } });
    await once(socket, "close");
  });

  test("exec passes input, output and the exit code", async () => {
    const { nomad, reaches } = await running(job());
    const command = encodeURIComponent(JSON.stringify(["sh", "-c", "cat; exit 3"]));
    const socket = new WebSocket(
      `${nomad.url}/v1/client/allocation/${(await reaches("running")).ID}/exec?task=t&ws_handshake=true&command=${command}`,
    );
    const received: unknown[] = [];
    await once(
      socket.on("message", (data: Buffer) => received.push(JSON.parse(data.toString()))),
      "open",
    );
    for (const message of [{ version: 1 }, { stdin: { data: "aGk=" } }, { stdin: { close: true } }])
      socket.send(JSON.stringify(message));
    expect((await once(socket, "close")).map(String)).toEqual(["1000", ""]);
    expect([received[0], received.at(-1)]).toEqual([
      { stdout: { data: "aGk=" } },
      { exited: true, result: { exit_code: 3 } },
    ]);
  });
});
