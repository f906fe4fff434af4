import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { virtualClock } from "@revoada/fabric/memory";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { hourMs } from "../src/core/history.ts";
import { failureOf } from "../src/lego/output.ts";
import type { Exit } from "../src/lego/program.ts";
import { LegoSession } from "../src/lego/session.ts";
import { parseSettings } from "../src/settings.ts";
import { parameters } from "./world.ts";

const pathOf = (name: string) => spawnSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).stdout.trim();
const problem = { type: "urn:ietf:params:acme:error:rateLimited", detail: "too many orders", status: 429 };

/** A session with an authority on loopback that registers accounts, and asks for an hour's wait at the path `limited`. */
async function sessionWith(lego: string, limited: string): Promise<LegoSession> {
  const request =
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=ca -addext subjectAltName=IP:127.0.0.1";
  const pem = execFileSync("openssl", request.split(" "), { stdio: "pipe" }).toString();
  const server = createServer({ key: pem, cert: pem }, ({ url, headers }, response) => {
    const at = (path: string) => `https://${headers.host}/${path}`;
    const directory = { newNonce: at("nonce"), newAccount: at("account"), newOrder: at("order") };
    response.setHeader("replay-nonce", "bm9uY2U").setHeader("location", at("account/1"));
    if (url === limited) response.writeHead(429, { "retry-after": "3600" }).end(JSON.stringify(problem));
    else response.end(JSON.stringify(url === "/dir" ? directory : { status: "valid" }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const directory = mkdtempSync(join(tmpdir(), "revoada-lego-"));
  symlinkSync(lego, join(directory, "lego"));
  vi.stubEnv("PATH", `${directory}:${process.env["PATH"]}`);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    server.close().closeAllConnections();
    rmSync(directory, { recursive: true });
  });
  const { port } = server.address() as AddressInfo;
  const { settings } = parseSettings({ ...parameters, server: `https://127.0.0.1:${port}/dir`, ca: pem });
  // The clock stands still, so no timeout ends lego.
  const host = { directory, clock: virtualClock(), signal: new AbortController().signal, node: { name: "a" } };
  return LegoSession.open(host, settings, {});
}

for (const name of ["lego", "newer-lego"])
  describe.skipIf([name, "openssl"].map(pathOf).includes(""))(`with ${name}`, () => {
    test("a rate limit of orders is named at once, with the time of the next try", async () => {
      await using lego = await sessionWith(pathOf(name), "/order");
      const exit = await lego.order(await lego.register(undefined), ["shop.example.org"]);
      expect(failureOf(exit as Exit, {}, 0)).toEqual({
        message: expect.stringMatching(/^rateLimited: too many orders/),
        isOrdered: true,
        retryAtMs: hourMs,
      });
    });

    test.for(["/dir", "/account"])("a rate limit at %s ends the registration at once", async (path) => {
      await using lego = await sessionWith(pathOf(name), path);
      await expect(lego.register(undefined)).rejects.toThrow(/too many orders|answers 429/);
    });
  });
