import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Agent, request, type RequestOptions } from "node:https";
import type { Duplex } from "node:stream";
import { afterAll, beforeAll, expect, test } from "vitest";
import { at, type Json, textAt } from "../../src/api/object.ts";
import { adminClient, type Client, clientWith, created, eventually } from "../support/client.ts";
import { TestAccess } from "../support/test-access.ts";
import { testAgent } from "../support/test-agent.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

const inDefault = "/api/v1/namespaces/default";
const administrator = { name: "anna", groups: ["system:masters"] };
let face: TestFace;
let ask: Client;
let nodeUid: string | undefined;

beforeAll(async () => {
  face = await startTestFace({ agents: testAgent, nodes: ["n1"] });
  ask = await adminClient(face);
  await created(ask, `${inDefault}/serviceaccounts`, { metadata: { name: "robot" } });
  nodeUid = (await created(ask, "/api/v1/nodes", { metadata: { name: "n1" } })).metadata.uid;
  const spec = { nodeName: "n1", serviceAccountName: "robot", containers: [{ name: "main", image: "box" }] };
  await created(ask, `${inDefault}/pods`, { metadata: { name: "web" }, spec });
});
afterAll(() => face[Symbol.asyncDispose]());

async function open(path: string, options: RequestOptions, event = "response"): Promise<[IncomingMessage, Duplex]> {
  const ca = await face.access.certificateAuthority();
  const sent = request(new URL(path, face.url), { ca, agent: false, ...options }).end();
  return (await once(sent, event)) as [IncomingMessage, Duplex];
}

const closed = (stream: IncomingMessage | Duplex): Promise<void> =>
  new Promise((resolve) =>
    stream
      .on("error", () => undefined)
      .once("close", resolve)
      .resume(),
  );
const partOf = (token: string, place: number): Json =>
  JSON.parse(Buffer.from(token.split(".")[place]!, "base64url").toString()) as Json;

test("revoking a token refuses it at once and cuts off its watch and its exec stream, but no others", async () => {
  const token = await face.access.token(administrator);
  const other = await face.access.token(administrator);
  const headers = { authorization: `Bearer ${token}` };
  const path = `${inDefault}/configmaps?watch=true&fieldSelector=metadata.name=later`;
  const [revokedWatch] = await open(path, { headers });
  const [otherWatch] = await open(path, { headers: { authorization: `Bearer ${other}` } });
  const upgrade = {
    connection: "Upgrade",
    upgrade: "websocket",
    "sec-websocket-version": "13",
    "sec-websocket-key": btoa("0123456789abcdef"),
    "sec-websocket-protocol": "v5.channel.k8s.io",
  };
  const execPath = `${inDefault}/pods/web/exec?command=cat&stdin=true&stdout=true`;
  const [, exec] = await open(execPath, { headers: { ...headers, ...upgrade } }, "upgrade");
  face.access.revoke(token);
  await Promise.all([closed(revokedWatch), closed(exec)]);
  expect((await clientWith(face, { token })("/api")).status).toBe(401);
  await created(ask, `${inDefault}/configmaps`, { metadata: { name: "later" } });
  expect(String(await once(otherWatch, "data"))).toContain("ADDED");
  otherWatch.destroy();
});

test("a revoked client certificate is refused on a connection that is already open", async () => {
  const credentials = await face.access.client(administrator);
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const statusNow = async (): Promise<number | undefined> =>
    (await open("/api", { agent, ...credentials }))[0].resume().statusCode;
  expect(await statusNow()).toBe(200);
  face.access.revoke(credentials.cert);
  expect(await statusNow()).toBe(401);
  agent.destroy();
});

test("a certificate of another authority gets 401, unless a valid token comes with it", async () => {
  const foreign = await (await TestAccess.create()).client(administrator);
  expect((await clientWith(face, foreign)("/api")).status).toBe(401);
  const token = await face.access.token(administrator);
  expect((await clientWith(face, { ...foreign, token })("/api")).status).toBe(200);
});

test("a token Secret gets a token of the new key, and one with a foreign token is left alone", async () => {
  const secret = (name: string, data: object): object => ({
    metadata: { name, annotations: { "kubernetes.io/service-account.name": "robot" } },
    type: "kubernetes.io/service-account-token",
    data,
  });
  await created(ask, `${inDefault}/secrets`, secret("foreign", { token: btoa("mine") }));
  await created(ask, `${inDefault}/secrets`, secret("own", {}));
  await eventually(ask, `${inDefault}/secrets/own`).toHaveProperty("data.token");
  const tokenOf = async (name: string): Promise<string> =>
    atob(textAt((await ask(`${inDefault}/secrets/${name}`)).json, "data", "token"));
  face.access.renameTokenKey("second");
  await expect.poll(async () => partOf(await tokenOf("own"), 0)["kid"], { timeout: 15_000 }).toBe("second");
  expect(await tokenOf("foreign")).toBe("mine");
});

async function podToken(spec: object): Promise<string> {
  const body = { spec: { boundObjectRef: { kind: "Pod", name: "web" }, ...spec } };
  return textAt(await created(ask, `${inDefault}/serviceaccounts/robot/token`, body), "status", "token");
}

test.each([
  [{ expirationSeconds: 3607 }, 365 * 24],
  [{ expirationSeconds: 3600 }, 1],
  [{ expirationSeconds: 3607, audiences: ["vault"] }, 1],
  [{ expirationSeconds: 3607, boundObjectRef: null }, 1],
])("a token requested with %j lasts %i hours", async (spec, hours) => {
  const { exp, iat } = partOf(await podToken(spec), 1);
  expect(Math.round((Number(exp) - Number(iat)) / 3600)).toBe(hours);
});

test("a token with attestations is refused", async () => {
  const body = { spec: { attestations: { groups: ["apps"] } } };
  expect((await ask(`${inDefault}/serviceaccounts/robot/token`, { method: "POST", body })).status).toBe(422);
});

test("the review of a pod's token names the pod's node", async () => {
  const spec = { token: await podToken({}) };
  const review = await created(ask, "/apis/authentication.k8s.io/v1/tokenreviews", { spec });
  expect(at(review, "status", "user", "extra")).toMatchObject({
    "authentication.kubernetes.io/node-name": ["n1"],
    "authentication.kubernetes.io/node-uid": [nodeUid],
  });
});
