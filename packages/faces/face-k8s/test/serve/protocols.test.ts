import { once } from "node:events";
import { connect, type IncomingHttpHeaders } from "node:http2";
import { text } from "node:stream/consumers";
import { afterAll, expect, test } from "vitest";
import { WebSocket } from "ws";
import { adminClient, created } from "../support/client.ts";
import { testAgent } from "../support/test-agent.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace({ agents: testAgent });
const ask = await adminClient(face);
const ca = await face.access.certificateAuthority();
const token = await face.access.token({ name: "admin", groups: ["system:masters"] });
const authorization = `Bearer ${token}`;
afterAll(() => face[Symbol.asyncDispose]());

const scope = "/api/v1/namespaces/default";
const pod = `${scope}/pods/site`;
await created(ask, `${scope}/pods`, {
  metadata: { name: "site" },
  spec: { nodeName: "node-1", containers: [{ name: "main", image: "web:1" }] },
});

function open(path: string, protocols: readonly string[], headers: Record<string, string> = { authorization }) {
  const socket = new WebSocket(`${face.url}${path}`, [...protocols], { ca, headers });
  const messages: string[] = [];
  socket.on("message", (data: Buffer) => messages.push(data.toString("latin1")));
  return { socket, messages };
}

async function messagesOf(...request: Parameters<typeof open>): Promise<readonly string[]> {
  const { socket, messages } = open(...request);
  await once(socket, "close");
  return messages;
}

const success = '{"metadata":{},"status":"Success"}';

test.each([
  [[], ["\x01", "\x01hi\n"]],
  [["channel.k8s.io"], ["\x01", "\x01hi\n"]],
  [["base64.channel.k8s.io"], ["1", `1${btoa("hi\n")}`]],
  [["v4.channel.k8s.io"], ["\x01", "\x01hi\n", `\x03${success}`]],
  [
    ["unknown", "v4.base64.channel.k8s.io"],
    ["1", `1${btoa("hi\n")}`, `3${btoa(success)}`],
  ],
])("exec with the subprotocols %j", async (protocols, expected) => {
  expect(await messagesOf(`${pod}/exec?command=hi&stdout=1`, protocols)).toEqual(expected);
});

test("before v4, a failed command reports only a message", async () => {
  const messages = await messagesOf(`${pod}/exec?command=exit&command=3&stderr=1`, ["channel.k8s.io"]);
  expect(messages).toEqual(["\x02", "\x03command terminated with non-zero exit code: exit status 3"]);
});

test("base64 input reaches the command", async () => {
  const { socket, messages } = open(`${pod}/exec?command=cat&stdin=1&stdout=1`, ["base64.channel.k8s.io"]);
  await once(socket, "open");
  socket.send(`0${btoa("echo")}`);
  await expect.poll(() => messages).toContain(`1${btoa("echo")}`);
  socket.close();
});

test.each([
  ["binary.k8s.io", "three\n"],
  ["base64.binary.k8s.io", btoa("three\n")],
])("logs with the subprotocol %s", async (protocol, expected) => {
  expect(await messagesOf(`${pod}/log?tailLines=1`, [protocol])).toEqual([expected]);
});

test("a subprotocol can carry the token", async () => {
  const protocols = (secret: string) => [
    `base64url.bearer.authorization.k8s.io.${Buffer.from(secret).toString("base64url")}`,
    "binary.k8s.io",
  ];
  expect(await messagesOf(`${pod}/log?tailLines=1`, protocols(token), {})).toEqual(["three\n"]);
  await expect(messagesOf(`${pod}/log`, protocols("wrong"), {})).rejects.toThrow("401");
});

test("forwarded ports have two channels each, which begin with the port", async () => {
  const { socket, messages } = open(`${pod}/portforward?ports=80,81`, ["v4.channel.k8s.io"]);
  await once(socket, "open");
  socket.send(Buffer.from("\x02up"));
  await expect.poll(() => messages).toEqual(["\x00P\x00", "\x01P\x00", "\x02Q\x00", "\x03Q\x00", "\x02UP"]);
  socket.close();
  await expect(messagesOf(`${pod}/portforward?ports=0`, ["v4.channel.k8s.io"])).rejects.toThrow("400");
});

test("a watch over a WebSocket sends one event per message", async () => {
  const { socket, messages } = open("/api/v1/namespaces?watch=1", []);
  await expect.poll(() => messages.length).toBe(4);
  socket.close();
  for (const message of messages) expect(JSON.parse(message)).toMatchObject({ type: "ADDED" });
});

test("one HTTP/2 connection carries a watch, writes and refusals at once", async () => {
  const session = connect(face.url, { ca });
  const path = `${scope}/configmaps`;
  const send = async (headers: IncomingHttpHeaders, body?: string) => {
    const stream = session.request({ ":path": path, authorization, "content-type": "application/json", ...headers });
    const [response] = (await once(stream.end(body), "response")) as [IncomingHttpHeaders];
    return { status: Number(response[":status"]), response, stream };
  };
  const watching = await send({ ":path": `${path}?watch=1` });
  const made = await send({ ":method": "POST" }, '{"metadata":{"name":"two"},"extra":1}');
  expect([made.status, made.response["warning"]]).toEqual([201, String.raw`299 - "unknown field \"extra\""`]);
  expect(String(await once(watching.stream, "data"))).toContain('"name":"two"');
  const refused = await send({ ":method": "POST", authorization: "Bearer wrong" }, "{}");
  expect(JSON.parse(await text(refused.stream))).toMatchObject({ code: 401 });
  expect((await send({ ":method": "POST" }, " ".repeat(4 * 1024 * 1024))).status).toBe(413);
  expect((await send({ ":method": "HEAD" })).status).toBe(200);
  session.destroy();
});

test("a review cannot be a table", async () => {
  const table = "application/json;as=Table;v=v1;g=meta.k8s.io";
  const review = (accept: string) =>
    ask("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", {
      method: "POST",
      headers: { accept },
      body: { spec: { nonResourceAttributes: { path: "/", verb: "get" } } },
    });
  expect([(await review(table)).status, (await review(`${table},application/json`)).status]).toEqual([406, 201]);
});

test("the data of a ControllerRevision has sorted keys, also in protobuf", async () => {
  const path = "/apis/apps/v1/namespaces/default/controllerrevisions";
  await created(ask, path, { metadata: { name: "one" }, revision: 1, data: { b: [{ z: 1, aa: 2 }], aa: 1 } });
  for (const accept of ["application/json", "application/vnd.kubernetes.protobuf"])
    expect((await ask(`${path}/one`, { headers: { accept } })).body.toString()).toContain(
      '{"aa":1,"b":[{"aa":2,"z":1}]}',
    );
});

test("a new PersistentVolume is protected", async () => {
  const spec = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/data" } };
  const { metadata } = await created(ask, "/api/v1/persistentvolumes", { metadata: { name: "disk" }, spec });
  expect(metadata.finalizers).toEqual(["kubernetes.io/pv-protection"]);
});

test("strict validation names the fields in the order of the body", async () => {
  const body = '{"metadata":{"name":"a","one":1,"name":"b"},"two":2}';
  const { json } = await ask(`${scope}/configmaps?fieldValidation=Strict`, { method: "POST", body });
  expect(json["message"]).toContain(
    'unknown field "metadata.one", duplicate field "metadata.name", unknown field "two"',
  );
});

test("a duplicate YAML key is refused only by strict validation, with its line", async () => {
  const apply = (validation: string) =>
    ask(`${scope}/configmaps/twice?fieldManager=test&fieldValidation=${validation}`, {
      method: "PATCH",
      headers: { "content-type": "application/apply-patch+yaml" },
      body: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: twice}\ndata:\n  a: first\n  a: last\n",
    });
  expect((await apply("Strict")).json["message"]).toContain('line 6: key "a" already set in map');
  const { json, headers } = await apply("Warn");
  expect([json["data"], headers.warning]).toEqual([{ a: "last" }, expect.stringContaining("line 6")]);
});
