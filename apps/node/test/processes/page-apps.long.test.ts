/** The page's apps in Chromium: a month of them from memory, and two behind a real Traefik. */
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { eventually, pathOf } from "@revoada/harness";
import { type Machine, testImage, whyNoContainers } from "@revoada/harness/machines";
import { ignore } from "@revoada/utils";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { chromiumPath, launchBrowser } from "../page/browser.ts";
import { serveCrowd } from "../page/crowd.ts";
import { follow, openPage, see } from "../page/visiting.ts";
import { ContainerCluster } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";
import { buildTraefikImage } from "./traefik-image.ts";

const missing = ["traefik", "kubectl", "curl", "socat"].find((program) => pathOf(program) === "");
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the page's apps behind Traefik ${obstacle}\n`);

const address = "192.0.2.100";
const card = (page: Page, name: string): Locator => page.getByRole("article", { name, exact: true });
const strip = (page: Page, name: string): Locator => card(page, name).getByRole("img");

/** Where a strip draws a state, in days before now. */
async function drawn(of: Locator, state: string) {
  const whole = (await of.boundingBox())!;
  const daysAgo = (x: number): number => Math.round((30 * (whole.x + whole.width - x)) / whole.width);
  const boxes = await Promise.all((await of.locator(`[data-state=${state}]`).all()).map((one) => one.boundingBox()));
  return boxes.map((box) => ({ ...box!, days: [daysAgo(box!.x), Math.abs(daysAgo(box!.x + box!.width))] }));
}

/** Forwards a port of loopback to the page of a machine, as `ssh -L` would. Returns the port. */
async function forwardPage(machine: Machine): Promise<number> {
  const server = createServer((socket) => {
    const { stdin, stdout } = machine.spawn(["socat", "-", "TCP:127.0.0.1:7480"]);
    void Promise.all([pipeline(socket, stdin!), pipeline(stdout!, socket)]).catch(ignore("the browser has left"));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

describe.skipIf(!existsSync(chromiumPath))("in Chromium", () => {
  let browser: Browser;
  beforeAll(async () => void (browser = await launchBrowser()));
  afterAll(() => browser.close());

  async function crowdPage(): Promise<Page> {
    const crowd = await serveCrowd();
    onTestFinished(() => crowd[Symbol.asyncDispose]());
    return openPage(browser, crowd.link);
  }

  test("an app that is down is at the top and comes first, and survival keeps its doubts", async () => {
    const page = await crowdPage();
    await see(page.getByRole("alert"), "photos is down: db exits with 1");
    await see(page.locator(".tiles .bad"), "1 down, 1 failing");
    await see(card(page, "node-1"), "The cluster survives its loss");
    await see(card(page, "node-2"), "Not known: whether node-3 has the files of /etc/shop");
    expect(await card(page, "node-2").innerText()).not.toContain("survives");
    await page.getByText("1 warning").click();
    await see(page, "library is in no backup");
    await follow(page, "Apps");
    for (const text of ["in doubt", "/etc/calendar", "no volume"]) await see(card(page, "calendar"), text);
    for (const text of ["muted until", "Not checked: port 22", "in part"]) await see(card(page, "git"), text);
    const names = await page.getByRole("article").getByRole("heading").allInnerTexts();
    expect(names).toEqual(["photos", "git", "blog", "calendar", "queue"]);
    expect(await card(page, "calendar").getByRole("link").count()).toBe(0);
    expect(await page.getByText("Public DNS and the router's forwarding are not checked").count()).toBe(1);
  });

  test.for([1280, 360])(
    "%i pixels wide, a strip shows ten seconds of outage, and no unknown time as up",
    async (width) => {
      const page = await crowdPage();
      await page.setViewportSize({ width, height: 700 });
      // The strip follows the cluster's clock.
      await page.clock.setFixedTime(0);
      await follow(page, "Apps");
      const blog = strip(page, "blog");
      expect(await blog.getAttribute("aria-label")).toBe(
        "The last 30 days: up for 27 days, down for less than a minute, not known for 3 days",
      );
      const up = await drawn(blog, "up");
      const [outage] = await drawn(blog, "down");
      expect(up.map(({ days }) => days.join("-"))).toEqual(["30-20", "20-9", "6-0"]);
      expect(outage).toMatchObject({ width: 3, height: 2 * up[0]!.height, days: [20, 20] });
      expect(await drawn(strip(page, "calendar"), "up")).toMatchObject([{ days: [3, 0] }]);
      expect(await drawn(strip(page, "calendar"), "unknown")).toMatchObject([{ days: [30, 3] }]);
      expect(await drawn(strip(page, "photos"), "down")).toMatchObject([{}, { width: 3, days: [0, 0] }]);
      await card(page, "blog").getByText("1 outage").click();
      await see(card(page, "blog").getByRole("listitem"), "down for less than a minute (web answers 503)");
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(width);
    },
  );

  describe.skipIf(obstacle !== undefined)("a machine with Traefik", () => {
    let cluster: ContainerCluster;
    const sh = (script: string) => cluster.a.run("sh", "-ec", `cd; export KUBECONFIG=kubeconfig; ${script}`);
    const statusOf = (name: string) =>
      cluster.router.run(
        "curl",
        "-ksLm5",
        "-o/dev/null",
        "-w%{http_code}",
        "--connect-to",
        `::${address}:`,
        `http://${name}.example.org`,
      );
    const deploy = (name: string) =>
      sh(`kubectl create deployment ${name} --image ${testImage} -- sh -c 'cd /tmp; echo hi >index.html; exec httpd -f -p 8080'
        kubectl expose deployment ${name} --port 80 --target-port 8080
        kubectl create ingress ${name} --rule '${name}.example.org/*=${name}:80'`);
    const pointWikiAt = (port: number) =>
      sh(`kubectl patch service wiki -p '{"spec":{"ports":[{"port":80,"targetPort":${port}}]}}'`);

    sharesCluster({
      start: async () => {
        cluster = new ContainerCluster();
        await cluster.powerOn();
        const faces = ["--face", "kubernetes?listen=0.0.0.0:6443", "--face", "ui"];
        await cluster.up("a", "--bootstrap", "--strategy", "solo", ...faces);
        await cluster.ready("a");
        await cluster.revoada("a", "address", "set", "--pool", address);
        const manifest = await cluster.revoada("a", "manifest", "traefik");
        const archive = join(cluster.directory, "traefik.tar");
        buildTraefikImage(archive, manifest);
        await cluster.a.importImage(archive);
        writeFileSync(join(cluster.a.directory, "manifest"), manifest);
        await eventually(async () => {
          writeFileSync(join(cluster.a.directory, "kubeconfig"), await cluster.revoada("a", "kubeconfig"));
          await sh("kubectl apply -f manifest --request-timeout 10s");
        });
      },
      logs: () => cluster.nodeLogs(),
      stop: () => cluster[Symbol.asyncDispose](),
    });

    test("a ready app behind a 502 is down, and its outage stays in the strip once it answers", async () => {
      await Promise.all(["photos", "wiki"].map(deploy));
      const link = (await cluster.revoada("a", "ui")).trim();
      const page = await openPage(browser, link.replace("7480", String(await forwardPage(cluster.a))));
      page.setDefaultTimeout(90_000);
      await follow(page, "Apps");
      for (const name of ["photos", "wiki"])
        for (const text of [/^up$/, "since", `${name}.example.org`, `at ${address}, HTTP 200`, "no volume", "at risk"])
          await see(card(page, name), text);

      await pointWikiAt(8081);
      await see(page.getByRole("alert"), /wiki is down.*: wiki does not listen on the port of its Service/);
      expect([await statusOf("photos"), await statusOf("wiki")]).toEqual(["200", "502"]);
      for (const text of [/^down$/, "HTTP 502"]) await see(card(page, "wiki"), text);
      await see(card(page, "photos"), /^up$/);
      expect(await page.getByRole("article").first().getAttribute("aria-label")).toBe("wiki");

      await pointWikiAt(8080);
      await see(card(page, "wiki"), /^up$/);
      expect(await statusOf("wiki")).toBe("200");
      expect(await page.getByRole("alert").count()).toBe(0);
      await page.reload();
      await see(card(page, "wiki"), "1 outage");
      expect(await strip(page, "wiki").getAttribute("aria-label")).toMatch(
        /not known for 30 days.* up for .* down for /,
      );
      expect((await drawn(strip(page, "wiki"), "down")).at(-1)).toMatchObject({ width: 3, days: [0, 0] });
    });
  });
});
