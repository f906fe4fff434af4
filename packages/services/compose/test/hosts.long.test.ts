import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:https";
import { type AddressInfo, createServer as createListener } from "node:net";
import { Readable } from "node:stream";
import { answerOf } from "@revoada/apps/internal";
import type { ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { ProjectApi } from "../src/deploy/api/project-api.ts";
import { recentCrash } from "../src/deploy/cluster/service-state.ts";
import { awaitHosts } from "../src/deploy/network/await-hosts.ts";
import { whyNotListening } from "../src/deploy/network/listeners.ts";
import { type Visit, visitHost } from "../src/deploy/network/visit.ts";
import { callerWith } from "./callers.ts";

const host = "shop.example.org";
const noRoute = "404 page not found\n";

type App = (response: ServerResponse) => void;

const answer =
  (status: number, page = ""): App =>
  (response) =>
    response.writeHead(status, { location: "https://elsewhere.invalid/" }).end(page);

const responseOf = (statusCode: number, page = "") =>
  Object.assign(Readable.from([Buffer.from(page)]), { statusCode }) as IncomingMessage;
const ownNotFound = async (page: string) => ({ own: await answerOf(responseOf(404, page)) });

/** Visits an ingress controller that has a certificate of one day for {@link host}, and leads it to `app`, if there is one. */
async function visit(app: App | undefined, changes: Partial<Visit> = {}): Promise<string | undefined> {
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -days 1 -subj /CN=${host}`;
  const pem = execFileSync("openssl", request.split(" "), { stdio: "pipe" });
  const server = createServer({ key: pem, cert: pem }, ({ headers, url }, response) => {
    const route = headers.host === (changes.host ?? host) && url === (changes.path ?? "/") ? app : undefined;
    (route ?? answer(404, noRoute))(response);
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { address, port } = server.address() as AddressInfo;
  const defaults = { address, port, host, path: "/", program: "web", needsCertificate: true, own: { status: 200 } };
  const visited = await visitHost({ ...defaults, ...changes }, new AbortController().signal);
  return visited.type === "answers" ? undefined : `${visited.type}: ${visited.why}`;
}

describe.skipIf(spawnSync("openssl", ["version"]).status !== 0)("a visit to a host", () => {
  test.each([200, 302, 401, 403, 404])("takes the app's %i for an answer", async (status) => {
    expect(await visit(answer(status, "the app's page"))).toBeUndefined();
  });

  test.each([500, 502, 503])("does not take %i for an answer", async (status) => {
    expect(await visit(answer(status))).toMatch(new RegExp(`^fails: .*web.* answers ${status}`));
  });

  test("does not take the 404 of a controller without the route for an answer", async () => {
    expect(await visit(undefined)).toContain("fails: the proxy has no route");
  });

  test("takes a 404 like the controller's for an answer if the app gives it too", async () => {
    expect(await visit(answer(404, noRoute), await ownNotFound(noRoute))).toBeUndefined();
  });

  test("does not take the controller's 404 for that of an app whose own page differs", async () => {
    expect(await visit(undefined, await ownNotFound('{"error":"not found"}'))).toContain(
      "fails: the proxy has no route",
    );
  });

  test("is in doubt about a 404 like the controller's if the app cannot be asked", async () => {
    expect(await visit(undefined, { own: undefined })).toMatch(/^unknown: /);
  });

  test("asks for the path of the check", async () => {
    expect(await visit(answer(200), { path: "/health?full=1" })).toBeUndefined();
  });

  test("reads only the start of a page without an end", async () => {
    expect(await visit((response) => response.writeHead(404).write("x".repeat(10_000)))).toBeUndefined();
  });

  test("names the flag for a machine that gets no answer", async () => {
    expect(await visit((response) => response.destroy())).toMatch(/^fails: .*--skip-host-check/);
  });

  test("refuses a certificate for another name, unless none is expected", async () => {
    const other = { host: "other.example.org" };
    expect(await visit(answer(200), other)).toContain("has no certificate for other.example.org");
    expect(await visit(answer(200), { ...other, needsCertificate: false })).toBeUndefined();
  });

  test("refuses a certificate that has expired", async () => {
    vi.setSystemTime(Date.now() + 2 * 86_400_000);
    onTestFinished(() => void vi.useRealTimers());
    expect(await visit(answer(200))).toContain(`the certificate for ${host} expired`);
  });
});

/** A project whose Ingress no controller has taken, as when Traefik cannot log in. */
function projectWithoutRoute(app: "answers" | "is silent", check?: string, asked: string[] = []): ProjectApi {
  const paths = [{ backend: { service: { name: "web", port: { number: 3000 } } } }];
  const ingress = {
    metadata: { name: "web", annotations: { "apps.revoada.dev/check": check } },
    spec: { rules: [{ host, http: { paths } }] },
  };
  const client = {
    call: async (path: string) => (path.endsWith("/ingresses") ? { items: [ingress] } : ingress),
    open: async (path: string, { query }: { query: Record<string, string> }) => {
      asked.push(`${path} ${new URLSearchParams(query).toString()}`);
      if (app === "is silent") throw new FabricError("KUBERNETES_UNREACHABLE", "connection refused");
      return responseOf(200);
    },
  };
  return new ProjectApi(client as unknown as ClusterClient, "shop", callerWith());
}

test.each([
  ["answers", false, "no ingress controller has taken its Ingress"],
  ["is silent", false, "no answer on port 3000"],
  ["is silent", true, "no answer on port 3000"],
] as const)("up fails for an app that %s and has no route (skipping the visit: %s)", async (app, skipsVisit, cause) => {
  await expect(awaitHosts(projectWithoutRoute(app), { gaps: {}, timeoutMs: 0, skipsVisit })).rejects.toMatchObject({
    code: "COMPOSE_NO_ANSWER",
    message: expect.stringContaining(`${host}: ${cause}`),
  });
});

test("a host whose check is off is not asked, and does not make the app up", async () => {
  const asked: string[] = [];
  const api = projectWithoutRoute("is silent", "off", asked);
  const checked = await awaitHosts(api, { gaps: {}, timeoutMs: 0, skipsVisit: false });
  expect([checked, asked]).toEqual([{ isUp: false, unchecked: [`${host}: its check is off`] }, []]);
});

test.each([
  ["/health?full=1", "/health full=1"],
  ["/../../secrets", "/secrets "],
  ["health", "/ "],
])("with the check %s, the app is asked through the API for %s", async (check, path) => {
  const asked: string[] = [];
  const api = projectWithoutRoute("answers", check, asked);
  expect(await awaitHosts(api, { gaps: {}, timeoutMs: 0, skipsVisit: true })).toMatchObject({ isUp: false });
  expect(asked).toEqual([`/api/v1/namespaces/shop/services/web:3000/proxy${path}`]);
});

test("the kernel's table tells a port at which only localhost is served from one at which nothing listens", async () => {
  const server = createListener();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const why = () => whyNotListening(readFileSync("/proc/net/tcp", "utf8"), [port]);
  const whileOpen = why();
  await once(server.close(), "close");
  expect([whileOpen, why()]).toEqual([
    expect.stringContaining("only at localhost"),
    expect.stringContaining("nothing"),
  ]);
});

test.each([
  ["00000000:0050 00000000:0000 0A", undefined],
  ["00000000000000000000000000000000:0050 00000000000000000000000000000000:0000 0A", undefined],
  ["00000000000000000000000001000000:0050 00000000000000000000000000000000:0000 0A", "only at localhost"],
  ["0000000000000000FFFF00000100007F:0050 00000000000000000000000000000000:0000 0A", "only at localhost"],
  ["0200F40A:0050 0100F40A:9C40 06", "nothing listens on port 22 or 80"],
])("a service that publishes 22 and 80 and has the socket %s is silent: %s", (row, why) => {
  const found = whyNotListening(`  sl  local_address rem_address   st\n   0: ${row} 00000000:00000000\n`, [22, 80]);
  expect(found).toEqual(why && expect.stringContaining(why));
});

test("a service whose sockets cannot be read is not said to be silent", () => {
  expect(whyNotListening("", [80])).toBeUndefined();
});

test.each([
  [3, "Error", 10, true],
  [0, "Completed", 10, false],
  [3, "Error", 3_600, false],
  [143, "Interrupted", 10, false],
])("an exit with %i as %s, %i s ago, is a recent crash: %s", (exitCode, reason, agoSeconds, isRecent) => {
  const terminated = { exitCode, reason, finishedAt: "2027-01-01T00:00:00Z" };
  const pod: any = { status: { containerStatuses: [{ restartCount: 2, lastState: { terminated } }] } };
  const crash = recentCrash([pod], Date.parse(terminated.finishedAt) + agoSeconds * 1000);
  expect(crash).toEqual(isRecent ? expect.stringContaining("exited with code 3") : undefined);
});
