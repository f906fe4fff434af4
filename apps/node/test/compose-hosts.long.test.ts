import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import type { ServerResponse } from "node:http";
import { createServer } from "node:https";
import { type AddressInfo, createServer as createListener } from "node:net";
import { FabricError } from "@revoada/fabric";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { awaitHosts } from "../src/compose/hosts.ts";
import { silentServices } from "../src/compose/listeners.ts";
import { ProjectApi } from "../src/compose/project-api.ts";
import { recentCrash } from "../src/compose/service-state.ts";
import { type Visit, whyNoAnswer } from "../src/compose/visit.ts";
import type { KubernetesClient } from "../src/kubernetes/client.ts";
import { captureIo } from "./helpers.ts";

const host = "shop.example.org";
const noRoute = "404 page not found\n";

type App = (response: ServerResponse) => void;

const answer =
  (status: number, page = ""): App =>
  (response) =>
    response.writeHead(status, { location: "https://elsewhere.invalid/" }).end(page);

/** Visits an ingress controller that has a certificate of one day for {@link host}, and leads it to `app`, if there is one. */
async function visit(app: App | undefined, changes: Partial<Visit> = {}): Promise<string | undefined> {
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -days 1 -subj /CN=${host}`;
  const pem = execFileSync("openssl", request.split(" "), { stdio: "pipe" });
  const server = createServer({ key: pem, cert: pem }, ({ headers }, response) => {
    const route = headers.host === (changes.host ?? host) ? app : undefined;
    (route ?? answer(404, noRoute))(response);
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { address, port } = server.address() as AddressInfo;
  const defaults = { address, port, host, needsCertificate: true, ownNotFound: undefined };
  return whyNoAnswer({ ...defaults, ...changes }, new AbortController().signal);
}

describe.skipIf(spawnSync("openssl", ["version"]).status !== 0)("a visit to a host", () => {
  test.each([200, 302, 401, 403, 404])("takes the app's %i for an answer", async (status) => {
    expect(await visit(answer(status, "the app's page"))).toBeUndefined();
  });

  test.each([500, 502, 503])("does not take %i for an answer", async (status) => {
    expect(await visit(answer(status))).toContain(`the ingress controller at 127.0.0.1 answers ${status}`);
  });

  test("does not take the 404 of a controller without the route for an answer", async () => {
    expect(await visit(undefined)).toContain("has no route to the app");
  });

  test("takes a 404 like the controller's for an answer if the app gives it too", async () => {
    expect(await visit(answer(404, noRoute), { ownNotFound: noRoute })).toBeUndefined();
  });

  test("does not take the controller's 404 for that of an app whose own page differs", async () => {
    expect(await visit(undefined, { ownNotFound: '{"error":"not found"}' })).toContain("has no route to the app");
  });

  test("reads only the start of a page without an end", async () => {
    expect(await visit((response) => response.writeHead(404).write("x".repeat(10_000)))).toBeUndefined();
  });

  test("names the flag for a machine that gets no answer", async () => {
    expect(await visit((response) => response.destroy())).toMatch(/does not answer this machine.*--skip-host-check/);
  });

  test("refuses a certificate for another name, unless none is expected", async () => {
    const other = { host: "other.example.org" };
    expect(await visit(answer(200), other)).toContain("has no certificate for this name");
    expect(await visit(answer(200), { ...other, needsCertificate: false })).toBeUndefined();
  });

  test("refuses a certificate that has expired", async () => {
    vi.setSystemTime(Date.now() + 2 * 86_400_000);
    onTestFinished(() => void vi.useRealTimers());
    expect(await visit(answer(200))).toContain("a certificate that expired");
  });
});

/** A project whose Ingress no controller has taken, as when Traefik cannot log in. */
function projectWithoutRoute(app: "answers" | "is silent"): ProjectApi {
  const paths = [{ backend: { service: { name: "web", port: { number: 3000 } } } }];
  const ingress = { metadata: { name: "web" }, spec: { rules: [{ host, http: { paths } }] } };
  const client = {
    call: async (path: string) => (path.endsWith("/ingresses") ? { items: [ingress] } : ingress),
    open: async () => {
      if (app === "is silent") throw new FabricError("KUBERNETES_UNREACHABLE", "connection refused");
      return { destroy: () => undefined };
    },
  };
  return new ProjectApi(client as unknown as KubernetesClient, "shop", captureIo());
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

test("a service is silent if none of its published TCP ports accepts a connection", async () => {
  const servers = [createListener((socket) => socket.destroy()), createListener()];
  await Promise.all(servers.map((server) => once(server.listen(0, "127.0.0.1"), "listening")));
  const [open = 0, closed = 0] = servers.map((server) => (server.address() as AddressInfo).port);
  onTestFinished(() => void servers[0]?.close());
  await once(servers[1]!.close(), "close");
  const ports = [
    { service: "web", published: closed, target: 22, protocol: "TCP" },
    { service: "web", published: open, target: 80, protocol: "TCP" },
    { service: "mute", published: closed, target: 80, protocol: "TCP" },
    { service: "dns", published: closed, target: 53, protocol: "UDP" },
  ] as const;
  expect(await silentServices(projectWithoutRoute("answers"), "127.0.0.1", ports, 0)).toEqual(["mute"]);
});

test.each([
  [3, 10, true],
  [0, 10, false],
  [3, 3_600, false],
])("an exit with %i, %i s ago, is a recent crash: %s", (exitCode, agoSeconds, isRecent) => {
  const terminated = { exitCode, finishedAt: "2027-01-01T00:00:00Z" };
  const pod: any = { status: { containerStatuses: [{ restartCount: 2, lastState: { terminated } }] } };
  const crash = recentCrash([pod], Date.parse(terminated.finishedAt) + agoSeconds * 1000);
  expect(crash).toEqual(isRecent ? expect.stringContaining("exited with code 3") : undefined);
});
