import { once } from "node:events";
import { type ClientHttp2Stream, connect } from "node:http2";
import { PassThrough, Writable } from "node:stream";
import { buffer, json } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { expect, onTestFinished, test, vi } from "vitest";
import { AuthorityFilter } from "../src/wire/authority-filter.ts";
import { frame } from "../src/wire/grpc.ts";
import { Inbox } from "../src/wire/inbox.ts";
import { Outbox } from "../src/wire/outbox.ts";
import { messageType } from "../src/wire/schema.ts";
import { GrpcSplitter, JsonSplitter } from "../src/wire/splitters.ts";
import { type Json, startFace } from "./support/face.ts";

const all = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
const range = frame(messageType("Range"), all);

async function startGrpc() {
  const face = await startFace();
  const session = connect(face.url).on("error", () => undefined);
  onTestFinished(() => session.destroy());
  const open = (method: string, body: Buffer, headers: object = {}) =>
    session
      .request({
        ":method": "POST",
        ":path": `/etcdserverpb.${method}`,
        "content-type": "application/grpc",
        ...headers,
      })
      .end(body);
  return { ...face, session, open };
}

async function outcomeOf(stream: ClientHttp2Stream) {
  const fields: Record<string, string> = {};
  for (const event of ["response", "trailers"]) stream.on(event, (more) => Object.assign(fields, more));
  const body = await buffer(stream);
  return { body, status: fields["grpc-status"], message: fields["grpc-message"] };
}

test("a range of several pages arrives as one message, and HTTP/2 also serves JSON", async () => {
  const { put, open, session } = await startGrpc();
  for (const key of "abc") await put(key, "x".repeat(1_100_000));
  const { body, status } = await outcomeOf(open("KV/Range", range));
  expect([status, body.readUInt32BE(1)]).toEqual(["0", body.length - 5]);
  const { kvs }: Json = messageType("RangeReply").decode(body.subarray(5));
  expect(kvs.map((kv: Json) => kv.key).join("")).toBe("abc");
  expect(await json(session.request({ ":path": "/version" }))).toMatchObject({ etcdcluster: "3.5.0" });
});

test("a transaction streams ranges of several pages at any depth, as gRPC and as JSON", async () => {
  const { put, open, call } = await startGrpc();
  for (const key of "abc") await put(key, "x".repeat(600_000));
  const requestOf = (keys: object) => {
    const read = (limit: number) => ({ requestRange: { ...keys, revision: 4, limit } });
    return { success: [read(1), { requestTxn: { success: [read(0), read(1)] } }, read(2)] };
  };
  const keysOf = ({ responses }: Json): unknown =>
    responses.map((response: Json) => {
      const [inner]: Json = Object.values(response);
      return inner.kvs?.map((kv: Json) => kv.key).join("") ?? keysOf(inner);
    });
  const expected = ["a", ["abc", "a"], "ab"];
  const { body } = await outcomeOf(open("KV/Txn", frame(messageType("Txn"), requestOf(all))));
  expect(body.readUInt32BE(1)).toBe(body.length - 5);
  expect(keysOf(messageType("TxnReply").decode(body.subarray(5)))).toEqual(expected);
  expect(keysOf(await call("kv/txn", requestOf({ key: "a", range_end: "d" })))).toEqual(expected);
});

test.for([
  ["a request", gzipSync(range.subarray(5)), "0"],
  ["more than 2 MiB", gzipSync(Buffer.alloc(3_000_000)), "8"],
  ["other bytes", range, "13"],
] as const)("a gzipped message with %s gets its status", async ([, body, status]) => {
  const { open } = await startGrpc();
  const message = Buffer.concat([Buffer.of(1, 0, 0, body.length >> 8, body.length & 255), body]);
  expect(await outcomeOf(open("KV/Range", message, { "grpc-encoding": "gzip" }))).toMatchObject({ status });
});

test("a deletion that waits is withdrawn when its client leaves", async () => {
  const { open, space } = await startGrpc();
  const txn = vi.spyOn(space, "txn").mockReturnValue(new Promise(() => {}));
  const stream = open("KV/DeleteRange", frame(messageType("DeleteRange"), all));
  await vi.waitUntil(() => txn.mock.calls.length > 0, { timeout: 15_000 });
  stream.destroy();
  await expect.poll(() => txn.mock.calls[0]?.[1]?.signal?.aborted).toBe(true);
});

test("an invalid authority is served, also after the header table has turned over", async () => {
  const { open } = await startGrpc();
  for (let call = 0; call < 30; call++) {
    const headers = {
      ":authority": `#initially=[${"http://localhost:2379;".repeat(10)}]`,
      filler: `${call}`.repeat(300),
    };
    expect(await outcomeOf(open("KV/Range", range, headers))).toMatchObject({ status: "0" });
  }
});

test.for([
  ["is too large", frame(messageType("Range"), { key: Buffer.alloc(3_000_000) }), "8"],
  ["is cut off", range.subarray(0, 7), "13"],
  ["is not protobuf", Buffer.of(0, 0, 0, 0, 2, 10, 99), "13"],
  ["is compressed without naming gzip", Buffer.of(1, 0, 0, 0, 0), "12"],
] as const)("a message that %s fails only its own call", async ([, body, status]) => {
  const { open } = await startGrpc();
  expect(
    (
      await once(
        open("KV/Range", body).on("error", () => undefined),
        "response",
      )
    )[0],
  ).toMatchObject({ "grpc-status": status });
  expect(await outcomeOf(open("KV/Range", range))).toMatchObject({ status: "0" });
});

test("a refused stream is closed although its client keeps it open", async () => {
  const { session } = await startGrpc();
  const stream = session.request({ ":method": "POST", ":path": "/no.Such/Method", "content-type": "application/grpc" });
  const [[headers]] = await Promise.all([once(stream, "response"), once(stream.resume(), "close")]);
  expect(headers).toMatchObject({ "grpc-status": "12" });
});

test("a call ends at its deadline", async () => {
  const { open, clock } = await startGrpc();
  const stream = open("Watch/Watch", frame(messageType("Watch"), { createRequest: all }), { "grpc-timeout": "1500m" });
  const outcome = outcomeOf(stream);
  await once(stream, "response");
  await clock.advanceAsync(1_500);
  expect(await outcome).toMatchObject({ status: "4", message: "context deadline exceeded" });
});

test("a client that stops reading holds no watch of the store, and later gets every event once", async () => {
  const { open, put, space, clock } = await startGrpc();
  const watch = vi.spyOn(space, "watch");
  const stream = open("Watch/Watch", frame(messageType("Watch"), { createRequest: all }));
  await once(stream, "response");
  for (const key of "abcdef") await put(key, "x".repeat(1_000_000));
  await clock.advanceAsync(1_000);
  expect(watch.mock.calls.map(([{ signal }]) => signal.aborted)).toEqual([true]);
  const splitter = new GrpcSplitter();
  let keys = "";
  for await (const chunk of stream) {
    for (const message of splitter.push(chunk))
      keys += (messageType("WatchReply").decode(message.subarray(5)) as Json).events[0]?.kv.key ?? "";
    if (keys.endsWith("f")) break;
  }
  expect(keys).toBe("abcdef");
});

test("input that arrives byte by byte gives the same messages and frames", () => {
  const bytewise = (reader: { push(chunk: Buffer): Buffer | Buffer[] }, input: Buffer) =>
    [...input].flatMap((byte) => reader.push(Buffer.of(byte)));
  expect(bytewise(new GrpcSplitter(), Buffer.concat([range, range]))).toEqual([range, range]);
  const objects = [String.raw`{"a":{"b":"}\"\\"}}`, "\r\n{}"];
  expect(bytewise(new JsonSplitter(), Buffer.from(objects.join(""))).map(String)).toEqual(objects);
  const headers = (name: string) =>
    Buffer.of(
      ...Buffer.alloc(24),
      0,
      0,
      name.length + 4,
      1,
      4,
      0,
      0,
      0,
      1,
      0x83,
      0x41,
      name.length,
      ...Buffer.from(name),
      0x86,
    );
  expect(Buffer.concat(bytewise(new AuthorityFilter(), headers("#a/b")))).toEqual(headers("e"));
});

test("a request beyond the budget is refused, and gives back what it took", async () => {
  const budget = { freeBytes: range.length + 1 };
  const receive = () => new Inbox(new PassThrough().end(range), new GrpcSplitter(), budget);
  const first = receive();
  const second = receive();
  expect(await first.next()).toEqual(range);
  await expect(second.next()).rejects.toThrow("too many requests");
  for (const inbox of [first, second]) inbox.release();
  expect(budget.freeBytes).toBe(range.length + 1);
});

test("beyond the limit of unsent bytes, the response that has waited longest is reset", () => {
  const outbox = new Outbox(250_000);
  const outputs = [1, 2, 3].map(() => new Writable({ write() {} }).on("error", () => undefined));
  for (const output of outputs) outbox.end(output, Buffer.alloc(100_000));
  expect(outputs.map(({ destroyed }) => destroyed)).toEqual([true, false, false]);
});
