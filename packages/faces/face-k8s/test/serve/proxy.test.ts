import { once } from "node:events";
import { createServer } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import type { AgentAccess } from "@revoada/fabric";
import { afterAll, expect, test } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { adminClient, created, mergePatch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const page = '<a href="/next">on</a>';
const longPage = page.padEnd(9 * 1024 * 1024);
const site = createServer((request, response) => {
  const html = { "content-type": "text/html" };
  if (request.url === "/") response.writeHead(200, html).end(page);
  else if (request.url === "/packed")
    response.writeHead(200, { ...html, "content-encoding": "gzip" }).end(gzipSync(page));
  else if (request.url === "/long") response.writeHead(200, html).end(longPage);
  else if (request.url === "/folder") response.writeHead(302, { location: "/folder/" }).end();
  else void text(request).then((body) => response.end(`${request.method} ${request.url} ${body}`));
});
new WebSocketServer({ server: site }).on("connection", (socket, { headers }) =>
  socket.once("message", (data: Buffer) => socket.send(`${data.toString()} ${headers["sec-websocket-protocol"]}`)),
);
await once(site.listen(0, "127.0.0.1"), "listening");

/** The ports that were asked for. All lead to the site. */
const ports: number[] = [];
const agents: AgentAccess = {
  async open(_node, call) {
    if (call.verb === "port-forward") ports.push(call.port);
    const socket = connect((site.address() as AddressInfo).port, "127.0.0.1");
    return {
      send: async ({ bytes }) => {
        if (bytes.length === 0) socket.end();
        else socket.write(bytes);
      },
      async *receive() {
        for await (const bytes of socket) yield { channel: "stdout", bytes: bytes as Buffer };
      },
      [Symbol.asyncDispose]: async () => void socket.destroy(),
    };
  },
};
const face = await startTestFace({ agents });
const ask = await adminClient(face);
const ca = await face.access.certificateAuthority();
const token = await face.access.token({ name: "admin", groups: ["system:masters"] });
afterAll(async () => {
  await face[Symbol.asyncDispose]();
  site.close();
});

const scope = "/api/v1/namespaces/default";
const proxy = `${scope}/pods/site/proxy`;
await created(ask, `${scope}/pods`, {
  metadata: { name: "site" },
  spec: { nodeName: "node-1", containers: [{ name: "main", image: "web:1" }] },
});

test.each(["/", "/packed"])("the links of the page %s lead through the proxy", async (path) => {
  expect((await ask(`${proxy}${path}`)).body.toString()).toBe(`<a href="${proxy}/next">on</a>`);
});

test("a page that is too long to rewrite arrives whole", async () => {
  expect((await ask(`${proxy}/long`)).body.toString() === longPage).toBe(true);
});

test("redirects lead through the proxy, and its root gets a slash", async () => {
  expect(await ask(`${proxy}/folder`)).toMatchObject({ status: 302, headers: { location: `${proxy}/folder/` } });
  for (const method of ["GET", "HEAD"])
    expect(await ask(`${proxy}?a=1`, { method })).toMatchObject({
      status: 301,
      headers: { location: `${proxy}/?a=1` },
    });
});

test("OPTIONS is forwarded, with the path as it was written", async () => {
  expect((await ask(`${proxy}/a:b%20c/?d`, { method: "OPTIONS" })).body.toString()).toBe("OPTIONS /a:b%20c/?d ");
});

test("a body without a length is forwarded from HTTP/2", async () => {
  const session = connectHttp2(face.url, { ca });
  const headers = { ":method": "DELETE", ":path": `${proxy}/a`, authorization: `Bearer ${token}` };
  expect(await text(session.request(headers, { endStream: false }).end("body"))).toBe("DELETE /a body");
  session.destroy();
});

test("a WebSocket reaches the pod, without the token", async () => {
  const protocols = [`base64url.bearer.authorization.k8s.io.${Buffer.from(token).toString("base64url")}`, "chat"];
  const socket = new WebSocket(`${face.url}${proxy}/`, protocols, { ca });
  await once(socket, "open");
  socket.send("hello");
  expect(String((await once(socket, "message"))[0])).toBe("hello chat");
  socket.close();
});

test("a Service without a selector leads to the pod that its Endpoints name, and to no other address", async () => {
  await created(ask, `${scope}/services`, { metadata: { name: "manual" }, spec: { ports: [{ port: 80 }] } });
  const subsets = [{ addresses: [{ ip: "10.244.0.9" }], ports: [{ port: 8080 }] }];
  await created(ask, `${scope}/endpoints`, { metadata: { name: "manual" }, subsets });
  expect((await ask(`${scope}/services/manual/proxy/`)).status).toBe(503);
  await ask(`${scope}/pods/site/status`, mergePatch({ status: { podIP: "10.244.0.9" } }));
  expect([(await ask(`${scope}/services/manual/proxy/`)).status, ports.at(-1)]).toEqual([200, 8080]);
});
