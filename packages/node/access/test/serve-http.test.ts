/** The listener of `fabric`, with certificates of a real cluster. */
import { once } from "node:events";
import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { silentLogger } from "@revoada/fabric";
import { serveHttp } from "@revoada/fabric/node";
import { expect, onTestFinished, test } from "vitest";
import { cluster } from "./cluster.ts";

const yearMs = 365 * 24 * 3_600_000;

async function setUp() {
  const nodes = await cluster(1, 1, Date.now());
  const keys = nodes.access[0]!;
  const directory = mkdtempSync(join(tmpdir(), "revoada-listener-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const state = { hasQuorum: true };
  const access = {
    certificateAuthority: () => keys.certificateAuthority(),
    serverCertificate: (names: readonly string[]) =>
      state.hasQuorum ? keys.serverCertificate(names) : Promise.reject(new Error("no quorum")),
  };
  const tls = { access, names: ["localhost"], directory };
  const serve = (more = {}) => {
    const options = { host: "127.0.0.1", port: 0, maxConnections: 8, tls, clock: nodes.settable, logger: silentLogger };
    return serveHttp({ ...options, ...more }, () => undefined);
  };
  /** Fails unless the cluster's authority has signed the certificate. */
  const fingerprintAt = async (port: number): Promise<string> => {
    const ca = await keys.certificateAuthority();
    const socket = connectTls({ host: "127.0.0.1", servername: "localhost", port, ca });
    await once(socket, "secureConnect");
    const { fingerprint256 } = socket.getPeerCertificate();
    socket.destroy();
    return fingerprint256;
  };
  const serveOnce = async (): Promise<string> => {
    await using listener = await serve();
    return await fingerprintAt(listener.port);
  };
  return { nodes, directory, file: join(directory, "certificate.json"), state, tls, serve, serveOnce, fingerprintAt };
}

test("without a quorum it starts with its last certificate, and gets a new one when the quorum returns", async () => {
  const { nodes, file, state, serve, serveOnce, fingerprintAt } = await setUp();
  const last = await serveOnce();
  expect(statSync(file).mode & 0o777).toBe(0o600);
  state.hasQuorum = false;
  await using listener = await serve();
  expect(await fingerprintAt(listener.port)).toBe(last);
  state.hasQuorum = true;
  const afterRetry = (): Promise<string> => {
    nodes.clock.advance(1_000);
    return fingerprintAt(listener.port);
  };
  await expect.poll(afterRetry).not.toBe(last);
});

test("with other names it starts with a new certificate", async () => {
  const { tls, serve, serveOnce, fingerprintAt } = await setUp();
  const last = await serveOnce();
  await using listener = await serve({ tls: { ...tls, names: ["localhost", "api.example.org"] } });
  expect(await fingerprintAt(listener.port)).not.toBe(last);
});

test("with the same names and authority it does not wait for a new certificate", async () => {
  const { tls, serve, serveOnce, fingerprintAt } = await setUp();
  const last = await serveOnce();
  const access = { ...tls.access, serverCertificate: () => new Promise(() => undefined) };
  await using listener = await serve({ tls: { ...tls, access } });
  expect(await fingerprintAt(listener.port)).toBe(last);
});

test.for(["", "null", '{"cert":"x","key":"y","ca":"z"}'])("a last certificate of %j is not used", async (content) => {
  const { file, state, serve } = await setUp();
  writeFileSync(file, content);
  state.hasQuorum = false;
  await expect(serve()).rejects.toThrow("no quorum");
});

test("a last certificate that has expired is not used", async () => {
  const { nodes, state, serve, serveOnce } = await setUp();
  await serveOnce();
  nodes.setTime(Date.now() + 20 * yearMs);
  state.hasQuorum = false;
  await expect(serve()).rejects.toThrow("no quorum");
});

test("it serves although it cannot save its certificate", async () => {
  const { directory, serveOnce } = await setUp();
  rmSync(directory, { recursive: true });
  expect(await serveOnce()).toMatch(/^[\dA-F:]+$/);
});

test("a port in use fails the start", async () => {
  const { serve } = await setUp();
  await using first = await serve();
  await expect(serve({ port: first.port })).rejects.toMatchObject({ code: "EADDRINUSE" });
});

test("its signal closes a connection that never began a handshake", async () => {
  const { serve, fingerprintAt } = await setUp();
  const stop = new AbortController();
  const listener = await serve({ signal: stop.signal });
  const silent = connect(listener.port, "127.0.0.1").resume();
  await once(silent, "connect");
  // Connections are accepted in order.
  await fingerprintAt(listener.port);
  stop.abort();
  await Promise.all([once(silent, "close"), listener.closed]);
  await expect(fingerprintAt(listener.port)).rejects.toMatchObject({ code: "ECONNREFUSED" });
});
