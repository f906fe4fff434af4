import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { loginLink } from "@revoada/face-ui";
import { expect, test } from "vitest";
import { anna, TestPage } from "./support.ts";

test("a link works once, for five minutes, and is no session", async () => {
  const page = await new TestPage().start();
  const use = async (code: string): Promise<number> => (await page.ask("session", code, "POST", "Link")).status;
  const first = await page.code();
  const second = await page.code();
  expect((await page.ask("cluster", first)).status).toBe(401);
  expect(new Set(await Promise.all([use(first), use(first)]))).toEqual(new Set([200, 401]));
  page.aheadMs = 5 * 60_000;
  expect(await use(second)).toBe(401);
});

test("a program can make a link that lasts up to a day", async () => {
  const page = await new TestPage().start();
  const { url } = await loginLink(page.root, { ttlMs: 3_600_000 });
  page.aheadMs = 30 * 60_000;
  expect((await page.ask("session", url.split("#login=")[1]!, "POST", "Link")).status).toBe(200);
  await expect(loginLink(page.root, { ttlMs: 25 * 3_600_000 })).rejects.toThrow("ttlMs");
});

test("a session outlasts a restart, and neither the disk nor the audit log has a credential", async () => {
  const page = await new TestPage().start();
  const session = await page.logIn(anna);
  await page.start();
  await page.ask("cluster", session);
  await page.ask("evidence?incident=1", session);
  await page.ask("cluster", "wrong");
  await page.ask("session", "wrong", "DELETE");
  expect(page.audited).toMatchObject([
    { caller: "anna", verb: "login", outcome: "ok" },
    { caller: "anna", verb: "watch", resource: "cluster", outcome: "ok" },
    { caller: "anna", verb: "get", resource: "evidence/1", outcome: "denied" },
    { verb: "watch", outcome: "unauthenticated" },
    { verb: "logout", outcome: "unauthenticated" },
  ]);
  const { directory } = page.context.node;
  const files = readdirSync(directory).map((name) => name + readFileSync(join(directory, name), "utf8"));
  for (const secret of [session, ...page.tokens.keys()])
    expect(JSON.stringify([files, page.audited])).not.toContain(secret);
  expect(page.tokens.has(session)).toBe(false);
});

test("each refusal of a stranger is audited as unauthenticated", async () => {
  const page = await new TestPage().start();
  for (const path of ["session", "logs", "unknown"])
    for (const method of ["GET", "POST", "DELETE"]) await page.ask(path, "", method);
  expect(page.audited.map(({ outcome }) => outcome)).toEqual(Array.from({ length: 9 }, () => "unauthenticated"));
});

test.for(["revocation", "expiry", "logout"])("%s ends an open stream", async (cause) => {
  const page = await new TestPage().start();
  const session = await page.logIn();
  const next = await page.stream("cluster", session);
  await next("tables");
  if (cause === "revocation") page.tokens.clear();
  else if (cause === "expiry") page.aheadMs = 12 * 3_600_000;
  else await page.ask("session", session, "DELETE");
  expect(await next("error")).toMatchObject({ status: 401 });
});

test("a link works without a quorum, and its session can be revoked once the quorum is back", async () => {
  const page = await new TestPage().start();
  page.hasQuorum = false;
  const next = await page.stream("cluster", await page.logIn());
  expect((await next("tables"))["machines"]?.put).toHaveLength(1);
  page.hasQuorum = true;
  await expect.poll(() => [...page.tokens.values()]).toMatchObject([{ sub: "admin", aud: ["revoada-ui"] }]);
  page.tokens.clear();
  expect(await next("error")).toMatchObject({ status: 401 });
});

test("a user's token logs in, unless it is for another API", async () => {
  const page = await new TestPage().start();
  page.tokens.set("own", { sub: "anna" }).set("other", { sub: "anna", aud: ["revoada-registry"] });
  const answers = await Promise.all(["own", "other", "unknown"].map((token) => page.ask("session", token, "POST")));
  expect(answers.map(({ status }) => status)).toEqual([200, 401, 401]);
});

test("a user's surplus sessions and streams do not affect others", async () => {
  const page = await new TestPage().start();
  const others = await page.logIn();
  const oldest = await page.logIn(anna);
  page.aheadMs = 1000;
  const streams: Response[] = [];
  while (streams.length < 32) streams.push(await page.ask("cluster", await page.logIn(anna)));
  expect((await page.ask("cluster", oldest)).status).toBe(401);
  expect((await page.ask("cluster", others)).status).toBe(200);
  const one = await page.logIn({ name: "bert", groups: [] });
  while (streams.length < 65) streams.push(await page.ask("cluster", one));
  expect(streams.findIndex(({ status }) => status === 429)).toBe(64);
});

test.for([true, false])(
  "a revocation ends its user's unopened links, and no later ones (quorum: %s)",
  async (hasQuorum) => {
    const page = await new TestPage().start();
    const use = async (code: string): Promise<number> => (await page.ask("session", code, "POST", "Link")).status;
    const [first, second, others] = await Promise.all([page.code(anna), page.code(anna), page.code()]);
    page.hasQuorum = hasQuorum;
    page.revoked.push("anna");
    expect(await use(first)).toBe(401);
    await page.start();
    expect([await use(second), await use(others), await use(await page.code(anna))]).toEqual([401, 200, 200]);
  },
);

test("a link that is opened on a node that has missed its revocation ends when the quorum is back", async () => {
  const page = await new TestPage().start();
  const code = await page.code(anna);
  page.hasQuorum = false;
  page.unheard = page.revoked.push("anna");
  const next = await page.stream("cluster", await (await page.ask("session", code, "POST", "Link")).text());
  await next("tables");
  page.hasQuorum = true;
  expect(await next("error")).toMatchObject({ status: 401 });
});
