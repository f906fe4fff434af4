import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { createServer, type ServerHttp2Stream } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { criRuntime } from "@revoada/runtime-cri";
import { expect, onTestFinished, test } from "vitest";
import { CriClient } from "../src/cri/client.ts";

function socketPath(): string {
  const directory = mkdtempSync(join(tmpdir(), "revoada-cri-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return join(directory, "cri.sock");
}

async function serve(answer: (stream: ServerHttp2Stream) => void, socket = socketPath()): Promise<string> {
  const server = createServer().on("stream", (stream: ServerHttp2Stream) =>
    answer(stream.on("error", () => undefined).resume()),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(socket), "listening");
  return socket;
}

const status =
  (code: number, message = "") =>
  (stream: ServerHttp2Stream) =>
    stream.respond({ "grpc-status": code, "grpc-message": message }, { endStream: true });

test("a missing socket is named in the error, and no directory is created", async () => {
  const socket = socketPath();
  await expect(criRuntime({ socket, directory: `${socket}.d`, address: "127.0.0.1" })).rejects.toThrow(
    `${socket} is unavailable: connect ENOENT`,
  );
  expect(existsSync(`${socket}.d`)).toBe(false);
});

test("a containerd without the CRI plugin yields the setting to change", async () => {
  using client = new CriClient(await serve(status(12)));
  await expect(client.call("Version")).rejects.toThrow("disabled_plugins");
});

test("a call to a runtime that hangs times out", async () => {
  using client = new CriClient(await serve(() => undefined));
  await expect(client.call("Version", {}, { timeoutMs: 20 })).rejects.toThrow("Version timed out");
});

test("the client reconnects once the runtime is up, and decodes its error", async () => {
  const socket = socketPath();
  using client = new CriClient(socket);
  await expect(client.call("Version")).rejects.toMatchObject({ code: "RUNTIME_UNAVAILABLE" });
  await serve(status(5, "100%25 gone"), socket);
  await expect(client.call("Version")).rejects.toMatchObject({ code: "CRI_NOT_FOUND", message: "100% gone" });
});

test("a text that is not UTF-8 does not fail the answer", async () => {
  const runtimeName = [0x12, 2, 0xff, 0x41];
  const answer = (stream: ServerHttp2Stream) => {
    stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": 0 }));
    stream.end(Buffer.from([0, 0, 0, 0, runtimeName.length, ...runtimeName]));
  };
  using client = new CriClient(await serve(answer));
  expect(await client.call("Version")).toMatchObject({ runtimeName: "\ufffdA" });
});
