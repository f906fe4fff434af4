import { once } from "node:events";
import {
  type AgentFrame,
  FabricError,
  type Generation,
  InvalidValueError,
  type Revision,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { FrameQueue, queuedStream } from "@revoada/utils/runtime";
import { expect, onTestFinished, test, vi } from "vitest";
import { createMetrics } from "../../src/monitoring/metrics.ts";
import { acceptTask } from "../../src/thread/remote-services.ts";
import { serveTask } from "../../src/thread/serve-task.ts";
import type { TaskServices } from "../../src/thread/task.ts";
import { testServices } from "./services.ts";

const everything = { start: Uint8Array.of(0), end: Uint8Array.of(255) };
const key = (index: number) => Uint8Array.of(1, index >> 8, index & 255);
const puts = (count: number, value: Uint8Array = Uint8Array.of(7)) => ({
  compare: [],
  then: Array.from({ length: count }, (_, index) => ({ type: "put" as const, key: key(index), value })),
  else: [],
});
const frame = (byte: number): AgentFrame => ({ channel: "stdout", bytes: Uint8Array.of(byte) });
const caller = { user: { name: "anna", groups: [] } };

/** Both ends of a real port, in this thread. */
async function bridge(given: Partial<TaskServices> = {}) {
  const node = testServices(given);
  const failure = Promise.withResolvers<unknown>();
  const [channel, port] = serveTask(node, failure.resolve);
  onTestFinished(() => channel.close());
  const task = await new Promise<TaskServices>((resolve) => {
    acceptTask(port, async (_task, services) => resolve(services));
    void channel.call("run", [{ kind: "service", name: "test", module: "" }]);
  });
  return { node, task, channel, failure: failure.promise, roundTrip: () => task.catalog.get(key(0)) };
}

test("a write is read back with its revision, and only the bytes of a view cross", async () => {
  const { task } = await bridge();
  const page = new Uint8Array(1 << 20).fill(9);
  const { revision } = await task.catalog.txn(puts(1, page.subarray(5, 8)));
  expect(task.catalog.revision()).toBe(revision);
  const entry = await task.catalog.get(key(0));
  expect(entry).toMatchObject({ value: Uint8Array.of(9, 9, 9), modRevision: revision });
  expect([entry?.value.buffer.byteLength, page.length]).toEqual([6, 1 << 20]);
});

test("a request to a key space crosses with its deadline, and is aborted with its caller", async () => {
  const { task } = await bridge({
    async askSpace(owner, request, { signal, timeoutMs } = {}) {
      if (timeoutMs === undefined) await once(signal!, "abort");
      return Buffer.from(`${owner} ${request.join()} ${timeoutMs}`);
    },
  });
  const stop = new AbortController();
  const calls = [{ timeoutMs: 5 }, { signal: stop.signal }].map((call) => task.askSpace!("lamps", key(2), call));
  stop.abort();
  expect((await Promise.all(calls)).map((answer) => Buffer.from(answer).toString())).toEqual([
    "lamps 1,0,2 5",
    "lamps 1,0,2 undefined",
  ]);
});

test.for([{}, { limit: 2500 }])("a long range with %j is read in pages of one revision", async (bounds) => {
  const { node, task } = await bridge();
  await node.catalog.txn(puts(3000));
  const range = node.catalog.range.bind(node.catalog);
  const expected = await range({ ...everything, ...bounds });
  const pages = vi.spyOn(node.catalog, "range");
  pages.mockImplementationOnce(
    async (request) => (await Promise.all([range(request), node.catalog.txn(puts(3001))]))[0],
  );
  expect(await task.catalog.range({ ...everything, ...bounds })).toEqual(expected);
  expect(pages).toHaveBeenCalledTimes(2);
});

test("an error keeps its code, fields and cause", async () => {
  const { node, task } = await bridge();
  const cause = new InvalidValueError("a.b", () => 1, "data");
  vi.spyOn(node.catalog, "txn").mockRejectedValue(new FabricError("CATALOG_FENCED", "old", { retryable: true, cause }));
  const error = await task.catalog.txn(puts(1)).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(FabricError);
  expect(error).toMatchObject({ code: "CATALOG_FENCED", message: "old", retryable: true, cause: { path: "a.b" } });
});

test.for([undefined, "RAFT_OUTCOME_UNKNOWN"])(
  "an aborted write ends with the node's error %s, or the caller's reason",
  async (code) => {
    const { node, task } = await bridge();
    vi.spyOn(node.catalog, "txn").mockImplementation(async (_transaction, { signal } = {}) => {
      await once(signal as AbortSignal, "abort");
      throw code === undefined ? signal?.reason : new FabricError(code, "unknown");
    });
    const stop = new AbortController();
    const writing = task.catalog.txn(puts(1), { signal: stop.signal });
    stop.abort({ code: "mine" });
    await expect(writing).rejects.toMatchObject({ code: code ?? "mine" });
  },
);

test("a watch is read no further than its window ahead, loses nothing, and ends with its consumer", async () => {
  const { node, task, roundTrip } = await bridge();
  const source = { read: 0, hasEnded: false };
  vi.spyOn(node.catalog, "watch").mockImplementation(async function* () {
    try {
      for (;;) yield { type: "progress", revision: ++source.read as Revision };
    } finally {
      source.hasEnded = true;
    }
  });
  const batches = task.catalog.watch({ ...everything, signal: task.signal, ignores: () => false });
  await roundTrip().then(roundTrip);
  expect(source.read).toBe(2048);
  let seen = 0;
  for await (const { revision } of batches) if (revision !== ++seen || seen === 10_000) break;
  await roundTrip();
  expect([seen, source.hasEnded]).toEqual([10_000, true]);
});

test("a watch delivers its batches before its error", async () => {
  const { node, task } = await bridge();
  vi.spyOn(node.catalog, "watch").mockImplementation(async function* () {
    yield { type: "progress", revision: 1 as Revision };
    throw new FabricError("CATALOG_NO_REPLICA", "none");
  });
  const batches = task.catalog.watch({ ...everything, signal: task.signal })[Symbol.asyncIterator]();
  expect(await batches.next()).toMatchObject({ value: { revision: 1 } });
  await expect(batches.next()).rejects.toMatchObject({ code: "CATALOG_NO_REPLICA" });
});

test("the formation that a task reads is as new as its last answer", async () => {
  const { node, task } = await bridge();
  const formation = { ...node.nodes.formation(), generation: 7 as Generation };
  node.nodes.order = async () => void (node.nodes.formation = () => formation);
  const listener = vi.fn<() => void>();
  task.nodes.onChange(listener);
  await task.nodes.order("cordon", node.node.id);
  expect(task.nodes.formation()).toEqual(formation);
  expect(listener).toHaveBeenCalledOnce();
});

test("a change of the nodes during a stop does not read the stopped cluster", async () => {
  const stop = new AbortController();
  const onChange = vi.fn<(listener: () => void) => () => void>(() => () => undefined);
  const { node, channel } = await bridge({ signal: stop.signal, nodes: { ...testServices().nodes, onChange } });
  stop.abort();
  const read = vi.spyOn(node.nodes, "formation");
  onChange.mock.lastCall![0]();
  channel.flush();
  expect(read).not.toHaveBeenCalled();
});

test("an agent's stream gives a frame only when it is asked for, and closes with its signal", async () => {
  const queue = new FrameQueue();
  const stream = queuedStream({ queue, send: (sent) => queue.push(sent), close: async () => undefined });
  const { node, task, roundTrip } = await bridge({ agents: { open: async () => stream } });
  const stop = new AbortController();
  const echo = await task.agents.open(node.node.id, { verb: "statistics" }, { ...caller, signal: stop.signal });
  const taken: number[] = [];
  for (const byte of [1, 2]) void echo.send(frame(byte)).then(() => taken.push(byte));
  const frames = echo.receive()[Symbol.asyncIterator]();
  expect(await frames.next()).toMatchObject({ value: frame(1) });
  await roundTrip();
  expect(taken).toEqual([1]);
  stop.abort();
  expect(await frames.next()).toMatchObject({ done: true });
});

test("closing the channel releases a task's watches, streams, certificates and listeners", async () => {
  const release = vi.fn<() => never>();
  const { nodes, access } = testServices();
  const { node, task, channel } = await bridge({
    agents: { open: async () => queuedStream({ queue: new FrameQueue(), send: release, close: release }) },
    nodes: { ...nodes, onChange: () => release },
    access: { ...access, onChange: () => release },
  });
  const watch = vi.spyOn(node.catalog, "watch");
  const certify = vi.spyOn(node.access, "serverCertificate").mockResolvedValue({} as never);
  const { signal } = new AbortController();
  task.catalog.watch({ ...everything, signal });
  await task.access.serverCertificate(["localhost"], { signal });
  await task.agents.open(node.node.id, { verb: "statistics" }, caller);
  const released = () => [
    watch.mock.lastCall?.[0].signal.aborted,
    certify.mock.lastCall?.[1]?.signal?.aborted,
    release.mock.calls.length,
  ];
  expect(released()).toEqual([false, false, 0]);
  channel.close();
  expect(released()).toEqual([true, true, 3]);
});

test("a flood of messages leaves the node its turns", async () => {
  let counted = 0;
  const afterFirstTurn = Promise.withResolvers<number>();
  const gauge = () => {
    if (++counted === 1) setImmediate(() => afterFirstTurn.resolve(counted));
  };
  const { task, roundTrip } = await bridge({ metrics: { ...silentMetrics, gauge } });
  for (let index = 0; index < 20_000; index++) task.metrics.gauge("requests", 1);
  expect(await afterFirstTurn.promise).toBeLessThanOrEqual(512);
  await roundTrip();
  expect(counted).toBe(20_000);
});

test("log fields of any kind arrive", async () => {
  const warn = vi.fn<() => void>();
  const { task, roundTrip } = await bridge({ logger: { ...silentLogger, warn } });
  const cycle: object[] = [];
  cycle.push(cycle);
  task.logger.child({ part: "a" }).warn("odd", { cycle, error: new FabricError("DUTY_LOST", "lost") });
  await roundTrip();
  const error = expect.objectContaining({ code: "DUTY_LOST" });
  expect(warn).toHaveBeenCalledWith("odd", { part: "a", cycle: expect.stringContaining("Circular"), error });
});

test("a notification that the node cannot handle fails the task, not the node", async () => {
  const { task, failure } = await bridge({ metrics: createMetrics() });
  task.metrics.count("requests", 1, { code: 200 as never });
  expect(await failure).toBeInstanceOf(TypeError);
});

test("the counts of one series cross as one sum", async () => {
  const counts: unknown[] = [];
  const arrived = Promise.withResolvers<void>();
  const count = (...input: unknown[]) => {
    if (counts.push(input) === 2) arrived.resolve();
  };
  const { task } = await bridge({ metrics: { ...silentMetrics, count } });
  for (const code of ["200", "200", "404", "200"]) task.metrics.count("calls_total", 2, { code });
  await arrived.promise;
  expect(counts).toEqual([
    ["calls_total", 6, { code: "200" }],
    ["calls_total", 2, { code: "404" }],
  ]);
});

test("the abort of one read reaches neither a read beside it nor a later one", async () => {
  const { node, task } = await bridge();
  const read = (signal = new AbortController().signal) => task.catalog.get(key(0), { signal });
  await read();
  const released = Promise.withResolvers<void>();
  vi.spyOn(node.catalog, "get").mockImplementation(async (_key, options) => {
    await Promise.race([released.promise, once(options!.signal!, "abort")]);
    options?.signal?.throwIfAborted();
    return undefined;
  });
  const stop = new AbortController();
  const aborted = read(stop.signal);
  const beside = read();
  stop.abort(new Error("gone"));
  await expect(aborted).rejects.toThrow("gone");
  released.resolve();
  await expect(Promise.all([beside, read(), read()])).resolves.toHaveLength(3);
});
