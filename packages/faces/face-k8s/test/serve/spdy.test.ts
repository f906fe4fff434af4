import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import type { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import type { AgentAccess, AgentFrame } from "@revoada/fabric";
import { afterAll, expect, test } from "vitest";
import { SpdyHeaderCodec } from "@revoada/utils/spdy";
import { adminClient, created } from "../support/client.ts";
import { testAgent } from "../support/test-agent.ts";
import { startTestFace } from "../support/test-face.ts";

/** The command `size` prints the first terminal size that it is sent. */
const agents: AgentAccess = {
  async open(node, call, options) {
    if (call.verb !== "exec" || call.command[0] !== "size") return testAgent.open(node, call, options);
    const size = Promise.withResolvers<Uint8Array>();
    return {
      async send({ channel, bytes }) {
        if (channel === "resize") size.resolve(bytes);
      },
      async *receive(): AsyncGenerator<AgentFrame> {
        yield { channel: "stdout", bytes: await size.promise };
      },
      [Symbol.asyncDispose]: async () => size.resolve(new Uint8Array()),
    };
  },
};

const face = await startTestFace({ agents });
afterAll(() => face[Symbol.asyncDispose]());
const pods = "/api/v1/namespaces/default/pods";
await created(await adminClient(face), pods, {
  metadata: { name: "site" },
  spec: { nodeName: "node-1", containers: [{ name: "main", image: "web:1" }] },
});
const ca = await face.access.certificateAuthority();
const authorization = `Bearer ${await face.access.token({ name: "admin", groups: ["system:masters"] })}`;

const synStream = 0x80030001;

function frame(first: number, payload: Buffer): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt32BE(first, 0);
  head.writeUInt32BE(payload.length, 4);
  return Buffer.concat([head, payload]);
}

/** Opens the given streams, sends each its text, and returns what arrives on them until the server closes. */
async function exec(protocol: string, query: string, sent: Readonly<Record<string, string>>): Promise<object> {
  const headers = { authorization, connection: "Upgrade", upgrade: "SPDY/3.1", "x-stream-protocol-version": protocol };
  const upgrading = request(`${face.url}${pods}/site/exec?${query}`, {
    method: "POST",
    ca,
    headers,
    agent: false,
  }).end();
  const [response, socket] = (await once(upgrading, "upgrade")) as [IncomingMessage, Duplex];
  expect(response.headers["x-stream-protocol-version"]).toBe(protocol);
  const answer = buffer(socket);
  using codec = new SpdyHeaderCodec();
  const streams = Object.entries(sent).map(([type, text], index) => ({ type, text, id: 2 * index + 1, received: "" }));
  for (const { type, text, id } of streams) {
    const head = Buffer.alloc(10);
    head.writeUInt32BE(id);
    socket.write(frame(synStream, Buffer.concat([head, await codec.encode(new Map([["streamtype", type]]))])));
    if (text !== "") socket.write(frame(id, Buffer.from(text)));
  }
  let rest = await answer;
  while (rest.length > 0) {
    const id = rest.readUInt32BE(0);
    const end = 8 + rest.readUIntBE(5, 3);
    const stream = streams.find((one) => one.id === id);
    if (stream !== undefined) stream.received += rest.toString("utf8", 8, end);
    rest = rest.subarray(end);
  }
  return Object.fromEntries(streams.map(({ type, received }) => [type, received]));
}

const output = { error: "", stdout: "" };

test.each(["channel.k8s.io", "v2.channel.k8s.io", "v3.channel.k8s.io"])(
  "over %s, success is silent and a failure is a plain message",
  async (protocol) => {
    expect(await exec(protocol, "command=hi&stdout=1", output)).toEqual({ error: "", stdout: "hi\n" });
    expect(await exec(protocol, "command=exit&command=3&stdout=1", output)).toEqual({
      error: "command terminated with non-zero exit code: exit status 3",
      stdout: "",
    });
  },
);

test("since v4, the error stream carries a Status", async () => {
  expect(await exec("v4.channel.k8s.io", "command=hi&stdout=1", output)).toEqual({
    error: '{"metadata":{},"status":"Success"}',
    stdout: "hi\n",
  });
});

test.each(["channel.k8s.io", "v2.channel.k8s.io"])("over %s, a terminal needs no resize stream", async (protocol) => {
  expect(await exec(protocol, "command=hi&stdout=1&tty=1", output)).toEqual({ error: "", stdout: "hi\n" });
});

test.each(["v3.channel.k8s.io", "v4.channel.k8s.io"])(
  "over %s, a terminal's size reaches the agent",
  async (protocol) => {
    const sent = { ...output, resize: '{"Width":80,"Height":24}\n' };
    expect(await exec(protocol, "command=size&stdout=1&tty=1", sent)).toMatchObject({
      stdout: '{"width":80,"height":24}',
    });
  },
);
