import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { AuditEvent, ClusterAccess, ServedFace, ServedFaceContext } from "@revoada/fabric";
import { memoryFaceContext } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { defaultFormats } from "@revoada/format";
import { expect, onTestFinished, test } from "vitest";
import { startAudited } from "../src/audit/audited-face.ts";

/** A face whose tokens are the names of their users. */
async function serve(work: (context: ServedFaceContext, user: string) => Promise<unknown>, auditsRequests = false) {
  const events = [] as AuditEvent[];
  const stop = new AbortController();
  const access = { verifyToken: async (sub: string) => ({ sub }) } as unknown as ClusterAccess;
  const parts = { clock: systemClock(), random: systemRandom(), formats: defaultFormats(), directory: "unused" };
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const face: ServedFace = {
    manifest: { name: "own", api: "own 1", auditsRequests },
    async start(context) {
      server.on("request", ({ headers: { authorization: user = "" } }, response) => {
        void Promise.resolve(user && context.access.verifyToken(user))
          .then(() => work(context, user))
          .then(() => response.end());
      });
      return { endpoints: [{ type: "tcp", url }], [Symbol.asyncDispose]: async () => undefined };
    },
  };
  await startAudited(face, memoryFaceContext({ ...parts, access, signal: stop.signal }), (entry) =>
    events.push(JSON.parse(`{${entry}}`)),
  );
  onTestFinished(() => {
    stop.abort();
    server.close().closeAllConnections();
  });
  return {
    ask: async (authorization: string) => (await fetch(url, { headers: { authorization } })).text(),
    calls: (wanted = "get") =>
      events.filter(({ verb }) => verb === wanted).map(({ caller, resource }) => [caller, resource]),
  };
}

const read = ({ objects }: ServedFaceContext, name: string) => objects.get({ kind: "Note", name });

test("all calls of a lone request have its caller, which the next request does not inherit", async () => {
  const { ask, calls } = await serve((context) => read(context, "a").then(() => read(context, "b")));
  for (const user of ["anna", "", ""]) await ask(user);
  expect(calls().map(([caller]) => caller)).toEqual(["anna", "anna", ...Array(4).fill(undefined)]);
});

test("overlapping requests keep their own callers", async () => {
  const both = Promise.withResolvers<void>();
  const users = new Set();
  const { ask, calls } = await serve(async (context, user) => {
    if (users.add(user).size === 2) both.resolve();
    await both.promise;
    await read(context, user);
  });
  await Promise.all([ask("anna"), ask("bert")]);
  expect(Object.fromEntries(calls())).toEqual({ anna: "Note anna", bert: "Note bert" });
});

test("a request that works off a shared queue is not blamed for the others", async () => {
  const queue = [] as string[];
  const both = Promise.withResolvers<void>();
  const { ask, calls } = await serve(async (context, user) => {
    if (queue.push(user) === 2) return both.resolve();
    await both.promise;
    for (const name of queue) await read(context, name);
  });
  await Promise.all([ask("anna"), ask("bert")]);
  expect(calls()).toEqual([
    [queue[0], `Note ${queue[0]}`],
    [undefined, `Note ${queue[1]}`],
  ]);
});

test("a token that the request does not carry names no caller", async () => {
  const { ask, calls } = await serve((context) => context.access.verifyToken("bert").then(() => read(context, "a")));
  await ask("");
  expect([calls("authenticate"), calls()]).toEqual([[["bert", undefined]], [[undefined, "Note a"]]]);
});

test("a certificate names its user as the cluster knows them, without escapes", async () => {
  const base64 = `MIHsMIGfAhRA5UB9Q1q+W7sDUNL9fny0VwVp7DAFBgMrZXAwGTEXMBUGA1UEAwwOQ09SUFxhbm5hLCBvcHMwHhcNMjcwMTA4MTI1
    NDMxWhcNMjcwMTA5MTI1NDMxWjAZMRcwFQYDVQQDDA5DT1JQXGFubmEsIG9wczAqMAUGAytlcAMhAFE2+3wxf0Q9aIYW873TZQig
    NM0TZ/zSnwfDJ7bAsgXfMAUGAytlcANBAJhXLNSbfJUmWLe+xyoUG2/aslUDS1oU7UdfCiGoCB/mSlfJfGRbPNRZ7gop8cSKvtQ6
    af5lHmGBxNfBKL9cfgo=`;
  const { ask, calls } = await serve(async ({ access }) => access.verifyClient?.(Buffer.from(base64, "base64")));
  await ask("");
  expect(calls("authenticate")).toEqual([["CORP\\anna, ops", undefined]]);
});

test("a face that records its requests gets no other records", async () => {
  const { ask, calls } = await serve(async (context, caller) => {
    await read(context, "a");
    context.audit?.record({ caller, verb: "get", resource: "own", outcome: "ok" });
  }, true);
  await ask("anna");
  expect(calls()).toEqual([["anna", "own"]]);
});
