import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type RequestListener, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { type AddressInfo, connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { download, type DownloadOptions } from "@revoada/fabric/node";
import { expect, onTestFinished, test } from "vitest";
import { proxyFor } from "../src/node/proxy-settings.ts";
import { selfSigned } from "./support/self-signed.ts";

async function listening(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

const serve = async (listener: RequestListener): Promise<string> =>
  `http://127.0.0.1:${await listening(createServer(listener))}`;
const get = (url: string, options: Partial<DownloadOptions> = {}) =>
  download(url, { signal: new AbortController().signal, variables: {}, ...options });
const textAt = async (url: string, options: Partial<DownloadOptions> = {}) => text((await get(url, options)).body);

/** An HTTPS server for `origin.test`, and a directory with its certificate. */
async function secureOrigin() {
  const credentials = selfSigned("origin.test");
  const directory = mkdtempSync(join(tmpdir(), "authorities-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "own.pem"), credentials.cert);
  const server = createSecureServer(credentials, ({ headers }, response) => response.end(Object.keys(headers).join()));
  return { port: await listening(server), directory };
}

/** A proxy that wants the login `anna:p@ss` and leads every tunnel to `port`. */
async function tunnelling(port: number): Promise<string> {
  const proxy = createServer().on("connect", ({ headers }: IncomingMessage, socket: Socket) => {
    socket.on("error", () => undefined);
    if (headers["proxy-authorization"] !== `Basic ${btoa("anna:p@ss")}`)
      return void socket.end("HTTP/1.1 407 No\r\n\r\n");
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    socket.pipe(connect(port, "127.0.0.1").on("error", () => undefined)).pipe(socket);
  });
  return `127.0.0.1:${await listening(proxy)}`;
}

test.each([
  ["http://a.test", "", true],
  ["http://a.test", "*", false],
  ["http://b.a.test", "x.test, A.test", false],
  ["http://ba.test", "a.test", true],
  ["http://a.test", ".a.test", true],
  ["http://b.a.test", "*.a.test", false],
  ["http://a.test", "a.test:80", false],
  ["http://a.test:81", "a.test:80", true],
  ["http://192.0.2.7", "192.0.2.0/24", false],
  ["http://192.0.2.7", "192.0.2.8/29,2.7,192.0.2.0/99,,", true],
  ["http://[2001:db8::1]:81", "[2001:db8:0::1]:81", false],
  ["http://[2001:db8::1]", "2001:db8::/32", false],
  ["http://localhost", "", false],
  ["http://127.0.0.2", "", false],
  ["https://a.test", "", false],
])("with an HTTP proxy, %s under no_proxy=%j uses it: %s", (url, exempt, usesProxy) => {
  const proxy = proxyFor(new URL(url), { http_proxy: "proxy.test:3128", no_proxy: exempt });
  expect(proxy?.href).toBe(usesProxy ? "http://proxy.test:3128/" : undefined);
});

test("a proxy of another protocol is refused without quoting its password", () => {
  const variables = { HTTPS_PROXY: "socks5://anna:secret@proxy.test" };
  expect(() => proxyFor(new URL("https://a.test"), variables)).toThrow(
    /^HTTPS_PROXY is not an http:\/\/ or https:\/\/ URL$/,
  );
});

test("plain HTTP goes to the proxy as an absolute URL", async () => {
  const HTTP_PROXY = await serve(({ url, headers }, response) => response.end(`${url} ${headers.host}`));
  expect(await textAt("http://origin.test/a?b", { variables: { HTTP_PROXY } })).toBe(
    "http://origin.test/a?b origin.test",
  );
});

test("HTTPS is tunnelled with the proxy's login, and verified by name against the host's authorities", async () => {
  const { port, directory } = await secureOrigin();
  const proxy = await tunnelling(port);
  const HTTPS_PROXY = `http://anna:p%40ss@${proxy}`;
  const variables = { HTTPS_PROXY, SSL_CERT_DIR: directory };
  expect(await textAt("https://origin.test", { variables })).toBe("host,user-agent,accept,connection");
  await expect(get("https://other.test", { variables })).rejects.toMatchObject({
    code: "ERR_TLS_CERT_ALTNAME_INVALID",
  });
  const untrusting = { HTTPS_PROXY, SSL_CERT_DIR: join(directory, "missing") };
  await expect(get("https://origin.test", { variables: untrusting })).rejects.toThrow("SELF_SIGNED");
  await expect(get("https://origin.test", { variables: { HTTPS_PROXY: proxy } })).rejects.toThrow("answered 407");
});

test("a redirect keeps the authorization within its origin only, and a loop ends", async () => {
  const other = await serve(({ headers }, response) =>
    response.end(`${headers.authorization} ${String(headers["x-kept"])}`),
  );
  const locations: Record<string, string> = { "/near": "/", "/far": other, "/loop": "/loop", "/file": "file:///x" };
  const origin = await serve(({ url = "", headers }, response) => {
    const location = locations[url];
    if (location === undefined) response.end(headers.authorization);
    else response.writeHead(307, { location }).end();
  });
  const headers = { Authorization: "secret", "X-Kept": "yes" };
  expect([await textAt(`${origin}/near`, { headers }), await textAt(`${origin}/far`, { headers })]).toEqual([
    "secret",
    "undefined yes",
  ]);
  await expect(get(`${origin}/loop`)).rejects.toThrow("more than 20 redirects");
  await expect(get(`${origin}/file`)).rejects.toThrow("file: is not supported");
});

test("each host of a redirect is asked with its own authorization, and once more after its challenge", async () => {
  const seen: unknown[] = [];
  const target = await serve(({ headers }, response) => {
    seen.push(headers.authorization);
    response.writeHead(401, { "www-authenticate": "Bearer target" }).end();
  });
  const origin = await serve((_request, response) => response.writeHead(307, { location: target }).end());
  const authorize = async (url: URL, challenge?: string) => (url.origin === origin ? "for the origin" : challenge);
  expect((await get(origin, { authorize })).status).toBe(401);
  expect(seen).toEqual([undefined, "Bearer target"]);
});

test("a body in gzip is decoded, and one that breaks off fails", async () => {
  const origin = await serve(({ url }, response) => {
    if (url === "/gzip") response.writeHead(200, { "content-encoding": "gzip" }).end(gzipSync("plain"));
    else response.writeHead(200, { "content-length": 10 }).write("half", () => response.destroy());
  });
  expect(await textAt(`${origin}/gzip`)).toBe("plain");
  await expect(textAt(`${origin}/cut`)).rejects.toThrow("aborted");
});

test("an abort ends the wait for the response, and the body, with its reason", async () => {
  const early = new AbortController();
  const late = new AbortController();
  const origin = await serve(({ url }, response) =>
    url === "/early" ? early.abort(new Error("enough")) : response.write("a"),
  );
  await expect(get(`${origin}/early`, { signal: early.signal })).rejects.toThrow("enough");
  const { body } = await get(origin, { signal: late.signal });
  late.abort(new Error("too slow"));
  await expect(text(body)).rejects.toThrow("too slow");
});
