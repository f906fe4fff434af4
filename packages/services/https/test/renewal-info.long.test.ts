import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import type { ServerResponse } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { virtualClock } from "@revoada/fabric/memory";
import { describe, expect, onTestFinished, test } from "vitest";
import { fetchRenewalInfo } from "../src/renewal-info.ts";
import { parseSettings } from "../src/settings.ts";
import { parameters } from "./world.ts";

const clock = virtualClock();
const timeIn = (seconds: number) => new Date(clock.wallMs() + seconds * 1000);
const suggestedWindow = { start: timeIn(60), end: timeIn(120) };

type Answer = (response: ServerResponse) => void;

const json =
  (body: unknown, headers: object = {}, status = 200): Answer =>
  (response) =>
    response.writeHead(status, { date: timeIn(0).toUTCString(), ...headers }).end(JSON.stringify(body));

/** Asks an authority on loopback, which has no renewal information without `answer`. */
async function ask(answer: Answer | undefined, trustsIt = true) {
  const request =
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=ca -addext subjectAltName=IP:127.0.0.1";
  const pem = execFileSync("openssl", request.split(" "), { stdio: "pipe" }).toString();
  const server = createServer({ key: pem, cert: pem }, ({ url, headers }, response) => {
    const directory = json({ renewalInfo: answer && `https://${headers.host}/info/` });
    (url === "/info/key.serial" && answer ? answer : directory)(response);
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const { settings } = parseSettings({
    ...parameters,
    server: `https://127.0.0.1:${port}/dir`,
    ...(trustsIt && { ca: pem }),
  });
  const host = { clock, signal: new AbortController().signal };
  return fetchRenewalInfo(host, settings, { NO_PROXY: "*", no_proxy: "*" }, "key.serial");
}

describe.skipIf(spawnSync("openssl", ["version"]).status !== 0)("the authority's renewal information", () => {
  test.for([
    ["3600", 3_600_000],
    [timeIn(7_200).toUTCString(), 7_200_000],
    ["soon", undefined],
  ] as const)("is read with the Retry-After %s", async ([retryAfter, retryAfterMs]) => {
    expect(await ask(json({ suggestedWindow }, { "retry-after": retryAfter }))).toEqual({
      window: { startMs: suggestedWindow.start.getTime(), endMs: suggestedWindow.end.getTime() },
      retryAfterMs,
    });
  });

  test("is absent if the directory does not name it", async () => {
    expect(await ask(undefined)).toBeUndefined();
  });

  test("is not taken from a server that is not trusted", async () => {
    await expect(ask(json({ suggestedWindow }), false)).rejects.toThrow("not trusted");
  });

  test.for([
    ["answers 404", json({}, {}, 404)],
    ["no valid window", json(null)],
    ["no valid window", json({ suggestedWindow: { start: suggestedWindow.end, end: suggestedWindow.start } })],
    ["too long", json("x".repeat(100_000))],
    ["clock", json({ suggestedWindow }, { date: timeIn(7_200).toUTCString() })],
  ] as const)("is refused with the message %j", async ([message, answer]) => {
    await expect(ask(answer)).rejects.toThrow(message);
  });
});
