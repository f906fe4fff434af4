import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { LoadingPhase, V8Policy } from "../src/tuning/v8-tuning.ts";

const flags = (policy: V8Policy, utilization: number, youngMiB = 8, oldMiB = 30, collections = 0) =>
  policy.flagsFor({ utilization, youngBytes: youngMiB * 2 ** 20, oldBytes: oldMiB * 2 ** 20, collections }).split(" ");

test("the heap shrinks after a quiet period and may grow at the second busy sample", () => {
  const policy = new V8Policy();
  for (let sample = 1; sample < 40; sample++) expect(flags(policy, 0.01)).not.toContain("--optimize-for-size");
  expect(flags(policy, 0.01)).toContain("--optimize-for-size");
  flags(policy, 0.9);
  expect(flags(policy, 0.9)).toEqual(
    expect.arrayContaining(["--no-optimize-for-size", "--semi-space-growth-factor=2"]),
  );
});

test("a large young generation stops growing under load", () => {
  expect(flags(new V8Policy(), 1, 32)).toContain("--semi-space-growth-factor=1");
});

test("code is optimized early under load, but not during the start or while idle", () => {
  const policy = new V8Policy();
  const [late, early] = ["--invocation-count-for-turbofan=3000", "--invocation-count-for-turbofan=400"];
  for (let sample = 0; sample < 16; sample++) expect(flags(policy, 1)).not.toContain(early);
  for (let sample = 0; sample < 20; sample++) expect(flags(policy, 0.05)).toContain(late);
  flags(policy, 0.25);
  expect(flags(policy, 0.25)).toContain(early);
  for (let sample = 1; sample < 40; sample++) expect(flags(policy, 0.05)).toContain(early);
  expect(flags(policy, 0.05)).toContain(late);
});

test("early optimization ends after 20 busy seconds and resumes after an idle period", () => {
  const policy = new V8Policy();
  const isEarly = (utilization: number, samples: number) =>
    Array.from({ length: samples }, () => flags(policy, utilization))
      .at(-1)
      ?.includes("--invocation-count-for-turbofan=400");
  isEarly(0, 20);
  expect([isEarly(1, 60), isEarly(0, 30), isEarly(1, 30)]).toEqual([true, true, false]);
  expect([isEarly(0, 40), isEarly(1, 2)]).toEqual([false, true]);
});

test("V8's memory reducer shrinks the heap unless the daemon has load", () => {
  const policy = new V8Policy();
  expect(after(policy, 0, 20)).toContain("--memory-reducer-favors-memory");
  after(policy, 1, 5);
  for (let sample = 1; sample < 40; sample++) expect(flags(policy, 0)).toContain("--no-memory-reducer-favors-memory");
  expect(flags(policy, 0)).toContain("--memory-reducer-favors-memory");
});

test("a single slow sample leaves an idle daemon idle", () => {
  const policy = new V8Policy();
  for (let sample = 0; sample < 40; sample++) flags(policy, 0.06);
  expect(flags(policy, 0.35)).toContain("--optimize-for-size");
});

const after = (policy: V8Policy, utilization: number, samples: number) =>
  Array.from({ length: samples }, () => flags(policy, utilization)).at(-1);

test("a start changes no flag until its young generation is large", () => {
  const policy = new V8Policy();
  expect(after(policy, 1, 15)).toEqual([""]);
  expect(flags(policy, 1, 32)).toEqual(expect.arrayContaining(["--battery-saver-mode", "--heap-growing-percent=100"]));
});

test("a slow start loads until it pauses, for 15 s at most, and while its young generation is small", () => {
  const lengthOf = (busySamples: number, youngMiB = 8) => {
    const phase = new LoadingPhase();
    const sampleAt = (at: number) => ({ utilization: at < busySamples ? 1 : 0, youngBytes: youngMiB * 2 ** 20 });
    return Array.from({ length: 100 }, (_, at) => phase.includes(sampleAt(at))).indexOf(false);
  };
  expect([lengthOf(3), lengthOf(30), lengthOf(100), lengthOf(30, 32)]).toEqual([14, 41, 60, 0]);
});

test("a busy start or a short burst does not enable TurboFan, and a second of load does", () => {
  const policy = new V8Policy();
  after(policy, 1, 16);
  expect(after(policy, 0, 5)).toContain("--battery-saver-mode");
  expect(after(policy, 1, 4)).toContain("--battery-saver-mode");
  expect(after(policy, 1, 1)).toContain("--no-battery-saver-mode");
});

test("bytecode and TurboFan are kept for a minute after a load", () => {
  const policy = new V8Policy();
  const kept = ["--bytecode-old-age=6", "--no-battery-saver-mode"];
  after(policy, 1, 20);
  expect(after(policy, 0, 239)).toEqual(expect.arrayContaining([...kept, "--heap-growing-percent=30"]));
  expect(after(policy, 0, 1)).toEqual(expect.arrayContaining(["--bytecode-old-age=1", "--battery-saver-mode"]));
  expect(after(policy, 1, 5)).toEqual(expect.arrayContaining(kept));
});

test("V8 accepts the flags, stops at Maglev without load, and optimizes the same function under load", () => {
  const policy = new V8Policy();
  const phases = [after(policy, 0, 17), after(policy, 1, 20)];
  const script = `
    const hot = (value) => (3 * value + 1) & 255;
    function run(flags) {
      v8.setFlagsFromString(flags.join(" "));
      Array(200_000).fill(1).map(hot);
      console.log(%ActiveTierIsTurbofan(hot) ? "TurboFan" : %ActiveTierIsMaglev(hot) ? "Maglev" : "neither");
    }
    ${JSON.stringify(phases)}.forEach(run);`;
  const options = ["--allow-natives-syntax", "--no-concurrent-recompilation"];
  const { stdout, stderr } = spawnSync(process.execPath, [...options, "--eval", script], { encoding: "utf8" });
  expect({ stdout, stderr }).toEqual({ stdout: "Maglev\nTurboFan\n", stderr: "" });
});

test("beside a large young generation, that of a worker may grow for the first three seconds of each load", () => {
  const policy = new V8Policy();
  const growing = (utilization: number) =>
    Array.from({ length: 30 }, () =>
      policy.flagsFor({ utilization, isWorker: true, youngBytes: 2 ** 25, oldBytes: 0, collections: 0 }),
    ).filter((text) => text.includes("--semi-space-growth-factor=2")).length;
  expect([0, 1, 1, 0, 1].map(growing)).toEqual([0, 12, 0, 0, 12]);
});

const collecting = "--incremental-marking-hard-trigger=1";

test("a minute after a load three full collections are requested, and none without a load", () => {
  const policy = new V8Policy();
  expect(after(policy, 0, 300)).not.toContain(collecting);
  after(policy, 1, 20);
  expect(after(policy, 0, 239)).not.toContain(collecting);
  const requested = [0, 1, 2, 3].map((count) => flags(policy, 0, 8, 30, count).includes(collecting));
  expect(requested).toEqual([true, true, true, false]);
});

test("a new load ends the requested collections", () => {
  const policy = new V8Policy();
  after(policy, 1, 20);
  expect(after(policy, 0, 240)).toContain(collecting);
  expect(after(policy, 1, 2)).not.toContain(collecting);
});

test("the counter sees each full collection and no scavenge", () => {
  const script = `
    import { setTimeout } from "node:timers/promises";
    import { CollectionCounter } from "${new URL("../src/tuning/v8-tuning.ts", import.meta.url).href}";
    const counter = new CollectionCounter();
    for (const [type, expected] of [["minor", 0], ["major", 1], ["minor", 1], ["major", 2]]) {
      await gc({ type, execution: "async" });
      do await setTimeout(10);
      while (counter.count < expected);
      console.log(String(counter.count));
    }`;
  const options = ["--expose-gc", "--no-incremental-marking", "--input-type=module", "--eval", script];
  expect(spawnSync(process.execPath, options, { encoding: "utf8", timeout: 10_000 }).stdout).toBe("0\n1\n1\n2\n");
});

test("a busy worker counts as load while the main thread waits", () => {
  const script = `
    import { once } from "node:events";
    import { setTimeout } from "node:timers/promises";
    import { Worker } from "node:worker_threads";
    import { LoadMeter } from "${new URL("../src/tuning/v8-tuning.ts", import.meta.url).href}";
    const meter = new LoadMeter();
    const spin = "setImmediate(() => { require('worker_threads').parentPort.postMessage(0); for (;;); })";
    const worker = new Worker(spin, { eval: true, execArgv: [] });
    await once(worker, "message");
    meter.sample();
    await setTimeout(10);
    console.log(Object.values(meter.sample()).join());
    await worker.terminate();`;
  const options = ["--input-type=module", "--eval", script];
  expect(spawnSync(process.execPath, options, { encoding: "utf8", timeout: 10_000 }).stdout).toBe("1,true\n");
});

test.each([
  { heap: "small and steady", utilization: 1, oldMiB: () => 30, percent: 110 },
  { heap: "large", utilization: 1, oldMiB: () => 500, percent: 40 },
  { heap: "filling", utilization: 1, oldMiB: (sample: number) => 30 + (sample % 8), percent: 40 },
  { heap: "growing in rare bursts", utilization: 1, oldMiB: (sample: number) => 30 + (sample >> 4), percent: 100 },
  { heap: "dormant", utilization: 0.05, oldMiB: () => 30, percent: 5 },
])("a heap that is $heap may grow by $percent percent", ({ utilization, oldMiB, percent }) => {
  const policy = new V8Policy();
  const all = Array.from({ length: 60 }, (_, sample) => flags(policy, utilization, 8, oldMiB(sample)));
  expect(all.at(-1)).toContain(`--heap-growing-percent=${percent}`);
});
