import { existsSync, mkdirSync, promises, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { systemClock } from "@revoada/fabric/node";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { chooseVictim, exceededLimit } from "../src/core/agent/eviction.ts";
import { conditionOf } from "../src/helpers/conditions.ts";
import { isPodFinished } from "../src/helpers/pods.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { SharedRuntime } from "./support/process-fixture.ts";

const mebibyte = 2 ** 20;
const patience = { timeout: 20_000 };
const storage = (amount: string) => ({ "ephemeral-storage": amount });

describe("choosing a pod to evict", () => {
  const candidate = ({ priority = 0, request = "0", ...rest }) => ({
    pod: { spec: { priority, containers: [{ name: "main", resources: { requests: storage(request) } }] } } as never,
    ...{ isFinished: false, ephemeral: 100, growth: 0, ...rest },
  });
  const shortage = { unit: "bytes", reserve: 100 } as const;

  test.each([
    ["a finished pod", { isFinished: true, ephemeral: 10, priority: 1 }, {}],
    ["a pod above its request", { priority: 1 }, { ephemeral: 500, request: "500" }],
    ["the lower priority", {}, { ephemeral: 500, priority: 1 }],
    ["the higher excess", {}, { ephemeral: 500, request: "450" }],
  ])("%s goes first", (_name, first, second) => {
    const pair = [candidate(first), candidate(second)];
    for (const order of [pair, pair.toReversed()]) expect(chooseVictim(order, shortage)).toBe(pair[0]);
  });

  test("a pod that uses little is spared", () => {
    expect(chooseVictim([candidate({ ephemeral: 49, growth: 24 })], shortage)).toBeUndefined();
  });
});

test.each([
  [{ container: "a" }, 2, undefined],
  [{ container: "a" }, 3, 'container "a" used 3Mi of ephemeral-storage, over its limit of 2Mi'],
  [{ volume: "disk" }, 4, undefined],
  [{ volume: "disk" }, 5, "the pod used 5Mi of ephemeral-storage, over its limit of 4Mi"],
  [{ volume: "memory" }, 5, undefined],
])("with two containers limited to 2Mi, %j at %iMi exceeds: %s", (place, size, message) => {
  const resources = { limits: storage("2Mi"), requests: storage("1Mi") };
  const volumes = [
    { name: "disk", emptyDir: {} },
    { name: "memory", emptyDir: { medium: "Memory" } },
  ];
  const pod = { spec: { volumes, containers: ["a", "b"].map((name) => ({ name, resources })) } };
  expect(exceededLimit(pod as never, [{ ...place, path: "", amount: size * mebibyte }])).toBe(message);
});

/** An agent whose clock runs 50 times as fast, on a disk of 10 MiB whose free space the test sets. */
async function setUp(reserveBytes?: number) {
  const disk = { bsize: 1024, blocks: 10_240, bavail: 10_240, files: 1_000, ffree: 1_000 };
  const statfs = vi.spyOn(promises, "statfs").mockImplementation(async () => disk as never);
  syncBuiltinESMExports();
  const shared = new SharedRuntime();
  const real = systemClock();
  const reports = [] as string[];
  const claim = join(shared.directory, "claim");
  const fixture = new AgentFixture(shared.directory, [await shared.open()], {
    disk: { reserveBytes, onPressure: (message) => reports.push(message) },
    claimDirectory: async () => claim,
    clock: { ...real, monotonicMs: () => 50 * real.monotonicMs(), schedule: (ms, run) => real.schedule(ms / 50, run) },
  });
  onTestFinished(async () => {
    await fixture[Symbol.asyncDispose]().then(() => shared[Symbol.asyncDispose]());
    statfs.mockRestore();
    syncBuiltinESMExports();
  });
  /** Starts a pod with one volume, and returns the path of a file in its emptyDir. */
  const run = async (name: string, volume: object = { emptyDir: {} }, spec = {}) => {
    const containers = [{ name: "main", command: ["sleep", "600"] }];
    const { metadata } = await fixture.create(name, { containers, volumes: [{ name: "data", ...volume }], ...spec });
    await fixture.pod(name, (pod) => isPodReady(pod) || isPodFinished(pod));
    return join(shared.directory, "volumes/pods", metadata.uid!, "data/file");
  };
  const statusOf = async (name: string) => (await fixture.pod(name, isPodFinished)).status!;
  const running = () =>
    fixture.agent
      .pods()
      .filter(isPodReady)
      .map(({ metadata }: Pod) => metadata.name);
  return { disk, claim, reports, fixture, run, statusOf, running };
}

const fill = (file: string, mebibytes = 2) => writeFileSync(file, Buffer.alloc(mebibytes * mebibyte, 1));
const untilDeleted = (path: string) => expect.poll(() => existsSync(path), patience).toBe(false);

describe.skipIf(process.platform !== "linux")("an agent that manages its disk", () => {
  const limited = { emptyDir: { sizeLimit: "1Mi" } };

  test("offers ephemeral-storage", async () => {
    const { fixture } = await setUp();
    const node = await fixture.until({ kind: "Node", name: "one" }, (found) => found !== undefined);
    expect(node?.value).toMatchObject({ status: { allocatable: storage(expect.stringMatching(/^[1-9]\d*Ki$/)) } });
  });

  test("evicts a pod over its sizeLimit, and counts no link's target", async () => {
    const { run, statusOf, running, claim } = await setUp();
    mkdirSync(claim);
    fill(join(claim, "file"));
    symlinkSync(claim, await run("linked", limited));
    const file = await run("large", limited);
    fill(file);
    const status = await statusOf("large");
    expect(status).toMatchObject({
      phase: "Failed",
      reason: "Evicted",
      message: expect.stringMatching(/^emptyDir "data" used [12]Mi .* limit of 1Mi$/),
      containerStatuses: [{ state: { terminated: { reason: "Evicted" } } }],
    });
    expect(conditionOf(status.conditions, "DisruptionTarget")).toBeUndefined();
    await untilDeleted(file);
    expect(running()).toContain("linked");
  });

  test("under pressure, frees space without a quorum, and spares small and critical pods", async () => {
    const { run, disk, fixture, statusOf, running, reports } = await setUp();
    await run("small");
    fill(await run("critical", undefined, { priority: 2_000_000_000 }), 3);
    const file = await run("large");
    fill(file);
    const write = vi.spyOn(fixture.objects, "write").mockRejectedValue(new Error("no quorum"));
    disk.bavail = 0;
    await untilDeleted(file);
    write.mockRestore();
    expect(conditionOf((await statusOf("large")).conditions, "DisruptionTarget")?.status).toBe("True");
    const second = await run("second", undefined, { priority: 1_000 });
    fill(second);
    await untilDeleted(second);
    disk.bavail = disk.blocks;
    await expect.poll(() => reports, patience).toEqual([expect.stringContaining("less than 1Mi free"), ""]);
    expect(running()).toEqual(expect.arrayContaining(["small", "critical"]));
  });

  test("when inodes are short, evicts the pod with many files", async () => {
    const { run, disk, statusOf, running } = await setUp();
    fill(await run("large"));
    const file = await run("many");
    for (let count = 0; count < 99; count++) writeFileSync(file + count, "");
    disk.ffree = 0;
    expect((await statusOf("many")).message).toContain("the pod used 100 inodes");
    expect(running()).toContain("large");
  });

  test("under pressure, evicts a pod only once its claim grows, and keeps the claim", async () => {
    const { run, disk, claim, statusOf, running } = await setUp();
    await run("database", { persistentVolumeClaim: { claimName: "data" } });
    fill(join(claim, "old"), 5);
    fill(await run("large"));
    disk.bavail = 0;
    await statusOf("large");
    expect(running()).toContain("database");
    fill(join(claim, "new"));
    expect((await statusOf("database")).message).toContain("to its persistent data");
    expect(readdirSync(claim)).toEqual(["new", "old"]);
  });

  test("with a reserve of 0, enforces limits and ignores a full disk", async () => {
    const { run, disk, statusOf, reports } = await setUp(0);
    Object.assign(disk, { bavail: 0, ffree: 0 });
    fill(await run("large", limited));
    expect([(await statusOf("large")).reason, reports]).toEqual(["Evicted", []]);
  });

  test("deletes the volumes of a pod that has finished", async () => {
    const { run, statusOf } = await setUp();
    const file = await run("job", undefined, {
      restartPolicy: "Never",
      containers: [{ name: "main", command: ["true"] }],
    });
    await untilDeleted(join(file, ".."));
    expect((await statusOf("job")).phase).toBe("Succeeded");
  });
});
