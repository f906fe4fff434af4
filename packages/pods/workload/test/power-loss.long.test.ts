import { readdirSync, readFileSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { isPodReady, objectOf } from "@revoada/workload/objects";
import { expect, onTestFinished, test } from "vitest";
import { runtimeProblemOf, withRuntimeProblem } from "../src/contract/registered-node.ts";
import type { Node } from "../src/types/core.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { SharedRuntime } from "./support/process-fixture.ts";

const volumeMounts = [
  { name: "config", mountPath: "/revoada-config" },
  { name: "copy", mountPath: "/revoada-copy" },
];

/** Runs a pod whose init container copies a ConfigMap to an emptyDir. */
async function setUp() {
  const shared = new SharedRuntime();
  const runtime = await shared.open();
  const fixture = new AgentFixture(shared.directory, [runtime], { nodeInfo: { bootID: "first" } });
  onTestFinished(() => fixture[Symbol.asyncDispose]().then(() => shared[Symbol.asyncDispose]()));
  const metadata = { name: "app", namespace: "default" };
  await fixture.put({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { key: "value" } } as never);
  await fixture.create("web", {
    volumes: [
      { name: "config", configMap: { name: "app" } },
      { name: "copy", emptyDir: {} },
    ],
    initContainers: [{ name: "copy", command: ["cp", "/revoada-config/key", "/revoada-copy"], volumeMounts }],
    containers: [{ name: "main", command: ["sleep", "600"] }],
  });
  await fixture.pod("web", isPodReady);
  await fixture[Symbol.asyncDispose]();
  /** Starts the node again, and resolves with the restarts of the init container once the pod is ready. */
  const resume = async (bootID: string) => {
    await fixture.restart({ runtimes: [await shared.open()], nodeInfo: { bootID } });
    const pod = await fixture.pod(
      "web",
      (one) => isPodReady(one) && one.status?.containerStatuses?.[0]?.restartCount === 1,
    );
    return pod.status?.initContainerStatuses?.[0]?.restartCount;
  };
  return { directory: shared.directory, runtime, resume };
}

test("after a power loss that empties every file, the pod starts with its volumes filled again", async () => {
  const { directory, runtime, resume } = await setUp();
  await runtime.kill();
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true }))
    if (entry.isFile()) truncateSync(join(entry.parentPath, entry.name));
  expect(await resume("second")).toBe(1);
  expect(readFileSync(join(directory, "volumes/pods/web-1/copy/key"), "utf8")).toBe("value");
});

test.each([
  ["second", 1],
  ["first", 0],
])(
  "a pod that lost its programs in the first boot and resumes in the %s repeats its init container %i times",
  async (boot, count) => {
    const { runtime, resume } = await setUp();
    await runtime.kill();
    expect(await resume(boot)).toBe(count);
  },
);

test("a running agent removes a runtime problem that was written late", async () => {
  await using shared = new SharedRuntime();
  await using fixture = new AgentFixture(shared.directory, []);
  const ref = { kind: "Node", name: "one" };
  const read = async () => objectOf<Node>((await fixture.until(ref, (object) => object !== undefined)) as never);
  await fixture.put(withRuntimeProblem(await read(), "no containerd", "2026-01-01T00:00:00Z"));
  await expect.poll(async () => runtimeProblemOf(await read())).toBeUndefined();
});
