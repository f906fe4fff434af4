import { setTimeout as sleep } from "node:timers/promises";
import type { Clock, Duplex, Transport } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { expect, test } from "vitest";
import { mergeValues } from "../src/hash/blake3.ts";
import { type ContentTransport, decode, readPeers, withStream } from "../src/exchange/wire.ts";
import { bytesOf, code, flipBit, group, mebibyte, read, testNetwork } from "./kit.ts";

const bytes = bytesOf(4 * mebibyte);
const leavesBytes = (bytes.length / group) * 32;
const forever = new Promise<never>(() => {});

/** Deadlines pass `speed` times as fast. At 0.01 none passes during a test, however busy the machine is. */
function clockAt(speed: number): Clock {
  const clock = systemClock();
  const schedule: Clock["schedule"] = (delayMs, callback) => clock.schedule(delayMs / Math.max(1, speed), callback);
  return { ...clock, monotonicMs: () => clock.monotonicMs() * speed, schedule };
}

/** Replaces the sending of a holder's messages; `index` counts within a stream. */
type Tamper = (message: Buffer, index: number, stream: Duplex) => Promise<void>;

function tampering(transport: Transport, tamper: Tamper): ContentTransport {
  const wrap = (stream: Duplex, index = 0): Duplex => ({
    peer: stream.peer,
    channelBinding: stream.channelBinding,
    send: (message) => tamper(Buffer.from(message), index++, stream),
    receive: () => stream.receive(),
    close: () => stream.close(),
    abort: (reason) => stream.abort(reason),
  });
  return {
    localId: transport.localId,
    request: transport.request.bind(transport),
    open: transport.open.bind(transport),
    handle: (protocol, handler) =>
      transport.handle(protocol, { ...handler, onStream: (stream, peer) => handler.onStream!(wrap(stream), peer) }),
  };
}

/** A faulty holder that the fetcher prefers, and a node that may become an honest one. */
async function withFaultyHolder(tamper: Tamper, clock = clockAt(0.01)) {
  const { add, connect } = testNetwork();
  const faulty = await add({ transport: tampering(await connect(), tamper) });
  const honest = await add();
  const fetcher = await add({ isNear: (peer) => peer === faulty.id, clock });
  return { faulty, honest, fetcher, hash: await faulty.put([bytes]) };
}

const altering =
  (alter: (message: Buffer, index: number) => Buffer): Tamper =>
  (message, index, stream) =>
    stream.send(alter(message, index));
const flipped = (message: Buffer) => Buffer.concat([Buffer.of(message[0]! ^ 1), message.subarray(1)]);
const withSize = (message: Buffer, size: number) => Buffer.from(message.toString().replace(/\d+/, String(size)));

const lies: Record<string, Tamper> = {
  "a flipped bit": altering((message, index) => (index === 5 ? flipped(message) : message)),
  "a short group": altering((message, index) => (index === 5 ? message.subarray(1) : message)),
  "a wrong tree": altering((message) => (message.length === leavesBytes ? flipped(message) : message)),
  "a wrong size": altering((message, index) => (index === 0 ? withSize(message, bytes.length - 1) : message)),
  "an impossible size": altering((message, index) => (index === 0 ? withSize(message, 2 ** 50) : message)),
  "inner nodes as leaves": altering((message, index) => {
    if (index !== 1) return index === 0 ? withSize(message, 2 * group) : message;
    const halves = [message.subarray(0, leavesBytes / 2), message.subarray(leavesBytes / 2)];
    return Buffer.concat(halves.map((half) => mergeValues(half, false)));
  }),
  "a header that is not JSON": altering((message, index) => (index === 0 ? Buffer.from("ok") : message)),
  "a truncated stream": (message, index, stream) =>
    index < 5 ? stream.send(message) : stream.close().then(() => forever),
  "an endless stream": async (message, index, stream) => {
    if (index < 2) return stream.send(message);
    for (;;) await stream.send(message);
  },
};

test.for(Object.keys(lies))("a holder that sends %s is banned, and an honest one completes the blob", async (lie) => {
  const { honest, fetcher, hash } = await withFaultyHolder(lies[lie]!);
  await honest.put([bytes]);
  expect((await read(fetcher, hash)).equals(bytes)).toBe(true);
  expect([fetcher.counter("bans"), fetcher.counter("received_bytes")]).toEqual([1, bytes.length]);
});

test("a peer is banned for the blob that it corrupted, and after three blobs for all", async () => {
  const corruptSmall = altering((message) => (message.length === 100 ? flipped(message) : message));
  const { faulty, fetcher } = await withFaultyHolder(corruptSmall);
  const fetch = async (size: number, seed: number) => fetcher.fetch(await faulty.put([bytesOf(size, seed)]));
  for (const seed of [1, 2, 3]) {
    await expect(fetch(200, seed)).resolves.toMatchObject({ size: 200 });
    await expect(fetch(100, seed)).rejects.toMatchObject(code("CONTENT_CORRUPT"));
  }
  await expect(fetch(200, 4)).rejects.toMatchObject(code("CONTENT_CORRUPT"));
});

test("a holder that is told of its damaged copy repairs it", async () => {
  const { faulty, honest, fetcher, hash } = await withFaultyHolder(altering((message) => message));
  await honest.put([bytes]);
  await flipBit(faulty.directory, hash, 0);
  await fetcher.fetch(hash);
  await expect.poll(() => faulty.counter("received_bytes"), { timeout: 10_000 }).toBe(group);
});

const delays: Record<string, Tamper> = {
  stalls: (message, index, stream) => (index < 5 ? stream.send(message) : forever),
  drips: (message, index, stream) => sleep(index < 3 ? 0 : 1_000).then(() => stream.send(message)),
};

test.for(Object.keys(delays))("the pieces of a holder that %s are taken over by another", async (delay) => {
  const { honest, fetcher, hash } = await withFaultyHolder(delays[delay]!, clockAt(4));
  await honest.put([bytes]);
  expect((await read(fetcher, hash)).equals(bytes)).toBe(true);
  expect(honest.counter("sent_bytes")).toBeGreaterThan(bytes.length / 2);
});

test("a fetch from a single holder that stalls fails and names the cause", async () => {
  const { fetcher, hash } = await withFaultyHolder(delays["stalls"]!, clockAt(50));
  await expect(fetcher.fetch(hash)).rejects.toThrow(/no progress|no data/);
});

test("a blob that is being served is not collected", async () => {
  const collected: number[] = [];
  const { faulty, fetcher, hash } = await withFaultyHolder(async (message, _index, stream) => {
    collected.push(await faulty.collect());
    await stream.send(message);
  });
  await fetcher.fetch(hash);
  expect(new Set(collected)).toEqual(new Set([0]));
});

test("a put completes a download of the same blob that is stuck", async () => {
  const stuck = Promise.withResolvers<void>();
  const { fetcher, hash } = await withFaultyHolder((message, index, stream) => {
    if (index === 5) stuck.resolve();
    return delays["stalls"]!(message, index, stream);
  });
  const reading = read(fetcher, hash);
  await stuck.promise;
  await fetcher.put([bytes]);
  expect([(await reading).equals(bytes), await fetcher.verify(hash)]).toEqual([true, true]);
});

test("holders in the same zone share the work, and one in another zone sends nothing", async () => {
  const { add } = testNetwork();
  const holders = [await add(), await add(), await add()];
  const [hash] = await Promise.all(holders.map((holder) => holder.put([bytes])));
  await (await add({ isNear: (peer) => peer !== holders[0]!.id, clock: clockAt(0.01) })).fetch(hash!);
  expect(holders.map((holder) => holder.counter("sent_bytes") > 0)).toEqual([false, true, true]);
});

test("two partial holders together serve a blob that neither has whole", async () => {
  const { add } = testNetwork();
  const holders = [await add(), await add()];
  const [hash] = await Promise.all(holders.map((holder) => holder.put([bytes])));
  for (const [index, holder] of holders.entries()) {
    await flipBit(holder.directory, hash!, index * mebibyte);
    expect(await holder.verify(hash!)).toBe(false);
  }
  const fetcher = await add();
  expect(await fetcher.providers(hash!)).toEqual(holders.map(({ id }) => ({ node: id, complete: false })));
  expect((await read(fetcher, hash!)).equals(bytes)).toBe(true);
});

test("a restarted node keeps the intact groups of a partial blob and fetches the rest", async () => {
  const { add } = testNetwork();
  const large = bytesOf(8 * mebibyte);
  const holder = await add();
  const before = await add({ clock: clockAt(0.01) });
  const hash = await holder.put([large]);
  await read(before, hash, { end: 10 });
  await before[Symbol.asyncDispose]();
  await flipBit(before.directory, `${hash}.partial`, 0);
  const after = await add({ directory: before.directory, peers: () => [holder.id] });
  expect(after.stat(hash)).toMatchObject({ size: large.length, complete: false });
  expect((await read(after, hash)).equals(large)).toBe(true);
  expect(before.counter("received_bytes") + after.counter("received_bytes")).toBe(large.length + group);
});

test("a reader that gives up does not end the download of another", async () => {
  const { add } = testNetwork();
  const holder = await add();
  const fetcher = await add();
  const hash = await holder.put([bytes]);
  const abort = new AbortController();
  const results = await Promise.allSettled([
    fetcher.fetch(hash, { signal: abort.signal, onProgress: () => abort.abort() }),
    fetcher.fetch(hash),
  ]);
  expect(results.map(({ status }) => status)).toEqual(["rejected", "fulfilled"]);
});

test("a router's dead and silent providers do not hold up the live one", async () => {
  const { add, network } = testNetwork();
  const dead = await add();
  const silent = await add();
  const live = await add();
  const findProviders = async function* () {
    yield* [dead.id, silent.id, live.id];
    await forever;
  };
  const fetcher = await add({ peers: () => [], routers: [{ provide() {}, withdraw() {}, findProviders }] });
  network.down(dead.id);
  network.partition([silent.id], [fetcher.id]);
  await expect(fetcher.fetch(await live.put([bytes]))).resolves.toMatchObject({ size: bytes.length });
});

test("nodes that know only the first holder get most of a blob from each other", async () => {
  const { add } = testNetwork();
  const seed = await add();
  const hash = await seed.put([bytes]);
  const fetchers = await Promise.all(
    Array.from({ length: 8 }, () => add({ peers: () => [seed.id], clock: clockAt(0.5) })),
  );
  await Promise.all(fetchers.map((fetcher) => fetcher.fetch(hash)));
  expect(seed.counter("sent_bytes")).toBeLessThan(4 * bytes.length);
});

test("a holder serves a node itself when those that it refers to are gone", async () => {
  const { add, network } = testNetwork();
  const seed = await add();
  const hash = await seed.put([bytes]);
  for (let round = 0; round < 3; round++) {
    const fetcher = await add();
    await fetcher.fetch(hash);
    network.down(fetcher.id);
  }
  expect(seed.counter("sent_bytes")).toBe(3 * (bytes.length + leavesBytes));
});

test("when a recipient does not deliver, a holder sends the piece once more and refers the others there", async () => {
  const { add, connect } = testNetwork();
  const seed = await add();
  const hash = await seed.put([bytes]);
  const slow = await connect();
  const second = await connect();
  const third = await connect();
  const ask = (transport: Transport, fields: object) => {
    const request = { type: "groups", hash, first: 0, count: 1, ...fields };
    const call = { peer: seed.id, request, signal: new AbortController().signal };
    return withStream({ transport, clock: systemClock() }, call, async (stream) => {
      const response = decode(await stream.receive());
      return response.take("type") === "refer" ? readPeers(response) : (await stream.receive()).length;
    });
  };
  expect(await ask(slow, {})).toBe(group);
  expect(await ask(second, { force: true, peers: [slow.localId] })).toBe(group);
  expect(await ask(third, { force: true, peers: [slow.localId] })).toEqual([slow.localId, second.localId]);
  expect(await ask(third, { force: true })).toBe(group);
});

test("the upload limit spreads a blob over the time that its rate allows", async () => {
  const { add } = testNetwork();
  const delaysMs: number[] = [];
  const frozen: Clock = {
    ...systemClock(),
    monotonicMs: () => 0,
    schedule(delayMs, callback) {
      if (delayMs > 10_000) return () => {};
      delaysMs.push(delayMs);
      return systemClock().schedule(0, callback);
    },
  };
  const holder = await add({ uploadBytesPerSecond: mebibyte, clock: frozen });
  await (await add()).fetch(await holder.put([bytes]));
  expect(Math.max(...delaysMs) / 1000).toBeCloseTo(3.95, 2);
});
