import { existsSync, mkdirSync, readFileSync, statfsSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { PodRuntime } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { isMemoryMount, unmountMemory } from "@revoada/utils/runtime";
import { isPodReady, type Pod, type PodSpec } from "@revoada/workload/objects";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { unenforcedOnNode } from "../src/agent/processes/isolator.ts";
import { memoryVolumeBytes } from "../src/core/agent/memory-volumes.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { isRoot, SharedRuntime } from "./support/process-fixture.ts";
import { VirtualRuntime } from "./support/virtual-runtime.ts";

const mayMount = isRoot && (await unenforcedOnNode()).length === 0;
const shared = new SharedRuntime();
afterAll(() => shared[Symbol.asyncDispose]());

const volumes: NonNullable<PodSpec["volumes"]> = [
  { name: "secret", secret: { secretName: "db", defaultMode: 0o400 } },
  { name: "token", projected: { sources: [{ serviceAccountToken: { path: "token" } }] } },
  { name: "cache", emptyDir: { medium: "Memory", sizeLimit: "64Ki" } },
  { name: "disk", emptyDir: {} },
];
const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/revoada-test/${name}` }));
const script = "cd /revoada-test; cat secret/password token/token >disk/seen; exec sleep 600";
const containers = [{ name: "main", command: ["sh", "-c", script], volumeMounts }];
const pathOf = ({ metadata }: Pod, path = "") => join(shared.directory, "volumes/pods", metadata.uid ?? "", path);

async function agent(runtime: PodRuntime) {
  const fixture = new AgentFixture(shared.directory, [runtime], { issueToken: async () => "a-token" });
  onTestFinished(async () => {
    await fixture[Symbol.asyncDispose]();
    for (const { pod } of await runtime.pods()) await runtime.remove(pod.id);
  });
  const metadata = { name: "db", namespace: "default" };
  await fixture.put({ apiVersion: "v1", kind: "Secret", metadata, stringData: { password: "a-password" } } as never);
  return fixture;
}

test.for([
  ["its own limit", "1Mi", ["8Mi"], 2 ** 20],
  ["the sum of the containers' limits", "1Gi", ["8Mi", "8Mi"], 2 ** 24],
  ["the node's memory, if a container has no limit", undefined, ["8Mi", undefined], 2 ** 31],
] as const)("the size of a volume in memory is %s", ([, sizeLimit, limits, bytes]) => {
  const spec = { containers: limits.map((memory) => ({ resources: { limits: { memory } } })) };
  const facts = { pod: { spec }, allocatable: { memory: "2Gi" } };
  expect(memoryVolumeBytes({ name: "v", emptyDir: { sizeLimit } } as never, facts as never)).toBe(bytes);
});

test("the status names the volumes that are on disk, and the isolation that is not enforced", async () => {
  const fixture = await agent(
    new VirtualRuntime("one", systemClock(), { ignoresTerm: () => false, onRun: () => undefined }),
  );
  const securityContext = { allowPrivilegeEscalation: false, seccompProfile: { type: "RuntimeDefault" } };
  await fixture.create("told", { volumes, containers: containers.map((one) => ({ ...one, securityContext })) });
  expect((await fixture.pod("told", isPodReady)).status?.message?.split("; ")).toEqual([
    "not enforced for processes: containers[0].securityContext.seccompProfile",
    "not enforced, because main was started without: the ban on new privileges",
    "volumes on disk, because the runtime mounts no tmpfs: secret, token, cache",
  ]);
});

describe.skipIf(!mayMount)("on a node that may mount", () => {
  test("Secrets and tokens are in memory with kubelet's modes, outlast the agent, and end with the pod", async () => {
    const fixture = await agent((await shared.fixture()).runtime);
    const securityContext = { runAsUser: 1234, fsGroup: 2000 };
    const pod = await fixture.create("app", { volumes, containers, securityContext });
    expect((await fixture.pod("app", isPodReady)).status?.message ?? "").not.toContain("disk");
    await expect.poll(() => readFileSync(pathOf(pod, "disk/seen"), "utf8")).toBe("a-passworda-token");
    expect(volumes.map(({ name }) => isMemoryMount(pathOf(pod, name)))).toEqual([true, true, true, false]);
    expect(["secret/password", "token/token", "cache"].map((path) => statSync(pathOf(pod, path)))).toMatchObject([
      { mode: 0o100440, uid: 0, gid: 2000 },
      { mode: 0o100640, uid: 1234, gid: 2000 },
      { mode: 0o42777, uid: 0, gid: 2000 },
    ]);
    const { blocks, bsize } = statfsSync(pathOf(pod, "cache"));
    expect(blocks * bsize).toBe(65_536);

    writeFileSync(pathOf(pod, "cache/kept"), "");
    await fixture.restart();
    const metadata = { name: "db", namespace: "default" };
    await fixture.put({ apiVersion: "v1", kind: "Secret", metadata, stringData: { password: "next" } } as never);
    await expect.poll(() => readFileSync(pathOf(pod, "secret/password"), "utf8")).toBe("next");
    expect(existsSync(pathOf(pod, "cache/kept"))).toBe(true);

    await fixture.put({ ...pod, metadata: { ...pod.metadata, deletionTimestamp: "2030-01-01T00:00:00Z" } });
    await fixture.until({ kind: "Pod", namespace: "default", name: "app" }, (object) => object === undefined);
    expect(readFileSync("/proc/self/mountinfo", "utf8")).not.toContain(pathOf(pod));
  });

  test("they are mounted and filled again after a reboot, and replace files of an older release", async () => {
    const { runtime } = await shared.fixture();
    const fixture = await agent(runtime);
    const pod = await fixture.create("rebooted", { volumes, containers });
    await fixture.pod("rebooted", isPodReady);
    await fixture[Symbol.asyncDispose]();
    await runtime.remove(pod.metadata.uid ?? "");
    await unmountMemory({ below: pathOf(pod) });
    expect(existsSync(pathOf(pod, "secret/password"))).toBe(false);
    mkdirSync(pathOf(pod, "secret/..old"));

    await fixture.restart();
    await fixture.pod("rebooted", (one) => isPodReady(one) && one.status?.containerStatuses?.[0]?.restartCount === 1);
    expect([isMemoryMount(pathOf(pod, "secret")), readFileSync(pathOf(pod, "secret/password"), "utf8")]).toEqual([
      true,
      "a-password",
    ]);
  });

  test("a running program keeps the directory on disk that it has mounted", async () => {
    const { runtime } = await shared.fixture();
    const older = Object.assign(runtime, { mountMemory: undefined });
    const fixture = await agent(older);
    const pod = await fixture.create("upgraded", { volumes, containers });
    await fixture.pod("upgraded", isPodReady);
    Reflect.deleteProperty(older, "mountMemory");
    await fixture.restart();
    await fixture.pod("upgraded", ({ status }) => status?.message?.includes("before the node could mount") === true);
    expect(volumes.filter(({ name }) => isMemoryMount(pathOf(pod, name)))).toEqual([]);
  });
});
