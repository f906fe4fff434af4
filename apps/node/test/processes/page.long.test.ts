/** The page in Chromium, against real daemons. The tests of the cluster build on each other, and end with its loss. */
import { once } from "node:events";
import { existsSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { join } from "node:path";
import { memoryFaceContext } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { loginLink, servedFace } from "@revoada/face-ui";
import { defaultFormats } from "@revoada/format";
import type { Browser, Locator, Page } from "playwright-core";
import { describe, expect, test } from "vitest";
import { chromiumPath, launchBrowser } from "../page/browser.ts";
import { deployment, manifest, nomadJob, Shop } from "../page/shop.ts";
import { follow, openPage, see } from "../page/visiting.ts";
import { revoada } from "./cli.ts";
import { Daemon, logsOf, solo, workspace } from "./daemons.ts";
import { sharesCluster } from "./shared-cluster.ts";
import { untilReady } from "./test-node.ts";

const markup = "<img id=injected src=/injected>";
const rbac = { apiVersion: "rbac.authorization.k8s.io/v1", metadata: { namespace: "team", name: "reader" } };
const team = manifest(
  { apiVersion: "v1", kind: "Namespace", metadata: { name: "team" } },
  deployment("team", "notes", 1, {}, `echo '${markup}'; exec sleep 600`),
  { ...rbac, kind: "Role", rules: [{ verbs: ["get", "list"], apiGroups: ["*"], resources: ["*"] }] },
  {
    ...{
      ...rbac,
      kind: "RoleBinding",
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "reader" },
    },
    subjects: [{ apiGroup: "rbac.authorization.k8s.io", kind: "User", name: "anna" }],
  },
);

let shop: Shop;
let browser: Browser;

const visit = (link: string, expected?: RegExp): Promise<Page> => openPage(browser, link, expected);
const machine = (page: Page, name: string): Locator => page.getByRole("article", { name });
const row = (page: Page, name: string): Locator =>
  page.getByRole("row").filter({ has: page.getByText(name, { exact: true }) });

describe.skipIf(![chromiumPath, "/bin/systemctl"].every(existsSync))("five daemons", () => {
  sharesCluster({
    start: async () => {
      browser = await launchBrowser();
      shop = new Shop();
      await shop.start();
      await shop.apply({ "team.yaml": team });
    },
    logs: () => logsOf(shop.fleet),
    stop: () => Promise.all([browser.close(), shop[Symbol.asyncDispose]()]),
  });

  test("a link leaves the address bar, and the page works by keyboard and fits a phone", async () => {
    const page = await visit(await shop.run("ui"));
    await see(machine(page, "node-5"), /\d%/);
    expect(page.url()).not.toContain("login");
    await page.setViewportSize({ width: 360, height: 700 });
    for (const title of ["Machines", "What happened", "Programs", "Apps", "Volumes"]) {
      await page.keyboard.press("Tab");
      await page.keyboard.press("Enter");
      await page.getByRole("heading", { name: title }).waitFor();
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
    }
    await see(row(page, "orders"), "bound");
  });

  test("each machine's card says what its loss would do", async () => {
    const page = await visit(await shop.run("ui"));
    await see(page.getByRole("article"), "The cluster may survive its loss: 1 doubt");
    await see(page.getByRole("article"), "Not known: whether the other machines have the commands");
    await see(page.getByRole("article"), /orders.* would stay down/);
  });

  test("the programs of all faces have their own states, and logs that follow", async () => {
    const page = await visit(await shop.run("ui"));
    const states = { search: /^running$/, queue: /^RUNNING$/, "mail.service": "active (running)", web: /^Available$/ };
    for (const [name, state] of Object.entries(states)) {
      await follow(page, "Programs");
      await see(row(page, name), state);
      await follow(page, name);
      await see(page.getByRole("log"), name === "web" ? "GET /orders/1 " : `${name} started`);
    }
    const lines = (await page.getByRole("log").innerText()).split("\n").length;
    await see(page.getByRole("log"), `GET /orders/${lines} `);
  });

  test("a pasted link logs in, and a used one says who is still logged in", async () => {
    const link = await shop.run("ui");
    const page = await visit(new URL(link).origin, /401/);
    await page.getByLabel("Token").fill(link);
    await page.keyboard.press("Enter");
    await see(page, "admin on node-1");
    await page.goto(link);
    await see(page, "already used. You are still logged in as admin");
  });

  test("logs pause while the reader is scrolled back, and Back keeps the filter", async () => {
    await shop.apply({ "chatty.yaml": manifest(deployment("shop", "chatty", 1, {}, "seq 300; exec sleep 600")) });
    const page = await visit(await shop.run("ui"));
    await follow(page, "Programs");
    await see(row(page, "chatty"), /^Available$/);
    await page.keyboard.type("/chat");
    await follow(page, "chatty");
    await see(page.getByRole("log"), "300");
    await page.getByRole("log").press("Home");
    await see(page, "Paused.");
    await page.getByRole("log").press("End");
    await see(page, "Following.");
    await page.goBack();
    expect(await page.getByRole("searchbox").inputValue()).toBe("chat");
  });

  test("markup in labels, events and logs stays text", async () => {
    const metadata = { namespace: "team", name: "marked", labels: { note: markup } };
    const objects = [
      { ...deployment("team", "marked", 0), metadata },
      {
        apiVersion: "v1",
        kind: "Event",
        metadata,
        involvedObject: { kind: "Deployment", name: "marked" },
        message: markup,
      },
    ];
    // The command line refuses such a label, and the catalog does not.
    for (const object of objects)
      await shop.fleet.founder.ask(({ face }) => face.apply({ format: "json", body: Buffer.from(manifest(object)) }));
    const page = await visit(await shop.run("ui"));
    for (const [name, role] of [
      ["marked", "listitem"],
      ["marked", "cell"],
      ["notes", "log"],
    ] as const) {
      await follow(page, "Programs");
      await follow(page, name);
      await see(page.getByRole(role), markup);
      expect(await page.locator("#injected").count()).toBe(0);
    }
  });

  test("a namespace's user sees nothing else, and nothing once the token is revoked", async () => {
    const page = await visit(new URL(await shop.run("ui")).origin);
    await page.getByLabel("Token").fill(await shop.run("credential", "create", "--user", "anna"));
    await page.keyboard.press("Enter");
    await see(page, "notes");
    expect(await page.getByRole("link").allInnerTexts()).toEqual([
      "Programs",
      "Apps",
      "Volumes",
      "Addresses",
      "notes",
      "marked",
    ]);
    await follow(page, "Volumes");
    await see(page, "There are no volumes");
    await follow(page, "Apps");
    await see(page, "team/marked");
    expect(await page.getByRole("article").getByRole("heading").allInnerTexts()).toEqual(["team/notes", "team/marked"]);
    await shop.run("credential", "revoke", "--user", "anna");
    await see(page, "has expired or was revoked");
  });

  test("a killed machine appears within 2 s, then its replacement and the verified blocks", async () => {
    const page = await visit(await shop.run("ui"));
    const [victim, survivor] = await shop.otherVoters();
    await see(machine(page, victim!.name), "web");
    const lost = machine(page, victim!.name).getByText("lost", { exact: true });
    const killedMs = await victim!.cutPower();
    await expect.poll(() => lost.count(), { interval: 20 }).toBe(1);
    expect(performance.now() - killedMs).toBeLessThan(2000);
    await shop.fleet.whole({ alive: 4 });
    const heir = (await shop.otherVoters()).find((daemon) => daemon !== survivor);
    await see(machine(page, heir!.name), "voter");
    await follow(page, "What happened");
    await see(page, new RegExp(`${victim!.name} lost at \\d\\d:\\d\\d:\\d\\d, noticed after`));
    await see(page, /^web .* ready on node-\d/);
    await see(page, /blocks verified in this browser/);
  });

  test("evidence with a changed byte does not verify", async () => {
    const page = await visit(await shop.run("ui"));
    await see(page, "verified in this browser");
    await page.route("**/api/evidence*", async (route) => {
      const body = await (await route.fetch()).body();
      body[body.length - 20]! ^= 1;
      await route.fulfill({ body });
    });
    await page.reload();
    await see(page, "does not verify");
  });

  test("pending programs say why, and failing ones count their restarts", async () => {
    await shop.apply({
      "more.yaml": manifest(
        deployment("shop", "render", 1, { nodeSelector: { gpu: "yes" } }),
        deployment("shop", "export", 1, {}, "exit 3"),
      ),
      "index.nomad": nomadJob("index", 'constraint {\nattribute = "${attr.kernel.name}"\nvalue = "plan9"\n}'),
      "flaky.conf": "[program:flaky]\ncommand=/bin/false\nstartretries=1\n",
    });
    const page = await visit(await shop.run("ui"));
    await follow(page, "Programs");
    await see(row(page, "render"), /nodes are available/);
    await see(row(page, "index"), /constraint .*plan9/);
    await see(row(page, "export"), "exited with code 3");
    await see(row(page, "flaky"), "FATAL");
    await see(row(page, "flaky"), /^1$/);
    await see(page.getByRole("alert"), /shop\/export is down.*: export exits with 3/);
  });

  test("without a quorum a new link works, also after the page's own node was gone", async () => {
    const { founder } = shop.fleet;
    await Promise.all((await shop.otherVoters()).map((daemon) => daemon.cutPower()));
    const page = await visit(await shop.run("ui"), /net::ERR_/);
    for (const text of ["node-1 reaches no quorum", "Stale:", "revoada recover", "needs you"]) await see(page, text);
    const stuck = page.getByRole("article").filter({ hasText: "Stuck here" });
    for (const text of ["web", /revoada node remove node-\d --gone/]) await see(stuck, text);
    await follow(page, "Apps");
    await see(page, "The states of apps are not known");
    await see(page.getByRole("article", { name: "shop/web" }).locator(".state"), "not known");
    await follow(page, "Programs");
    await see(row(page, "web"), /node-\d does not answer/);
    await follow(page, "database");
    await see(page.getByRole("log"), "GET /orders");
    await founder.kill();
    await see(page, "node-1, which serves this page, does not answer");
    await shop.fleet.restart(founder);
    await see(page, "node-1 reaches no quorum");
    const other = await visit(await shop.run("ui", "--user", "anna"));
    for (const text of ["reaches no quorum", "notes"]) await see(other, text);
  });
});

test("revoada ui says how to turn the page on, which then gets and keeps a certificate of the cluster", async () => {
  const directory = join(workspace(), "node");
  const without = new Daemon(directory, ...solo, "--listen", "127.0.0.1:0");
  await untilReady(without);
  expect(await revoada("ui", "--data-dir", directory)).toMatchObject({
    code: 1,
    err: expect.stringContaining("--face ui"),
  });
  await without.stop();
  const serving = new Daemon(directory, "--face", "ui?listen=127.0.0.1:0&tls=on");
  await serving.status();
  const { out: link } = await revoada("ui", "--data-dir", directory);
  const { out: ca } = await revoada("credential", "authority", "--data-dir", directory);
  const statusOf = async (url: string): Promise<number | undefined> =>
    ((await once(get(url, { ca }), "response")) as [IncomingMessage])[0].resume().statusCode;
  expect(await statusOf(link.trim())).toBe(200);

  // Like a node without a quorum, this context issues no certificates.
  await serving.stop();
  const context = memoryFaceContext({
    directory: join(directory, "faces/ui"),
    clock: systemClock(),
    random: systemRandom(),
    formats: defaultFormats(),
  });
  await using _face = await servedFace({ listen: "127.0.0.1:0", tls: true }).start(context);
  expect(await statusOf((await loginLink(directory)).url)).toBe(200);
});
