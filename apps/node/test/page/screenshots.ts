/** `pnpm screenshot`: the README's picture. With `--all DIRECTORY`: every view, light and dark, wide and narrow. */
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { Page } from "playwright-core";
import { launchBrowser } from "./browser.ts";
import { serveCrowd } from "./crowd.ts";
import { deployment, manifest, Shop } from "./shop.ts";

const { all } = parseArgs({ options: { all: { type: "string" } } }).values;
const sizes = { narrow: { width: 390, height: 800 }, wide: { width: 1280, height: 720 } };

async function saveAll(page: Page, directory: string, name: string): Promise<void> {
  for (const [width, size] of Object.entries(sizes)) {
    await page.setViewportSize(size);
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: join(directory, `${name}-${width}-${colorScheme}.png`), fullPage: true });
    }
  }
}

async function tour(page: Page, shop: Shop, directory: string): Promise<void> {
  const visit = async (link: string, text: string | RegExp, name: string): Promise<void> => {
    await page.getByRole("link", { name: link, exact: true }).click();
    await page.getByText(text).first().waitFor();
    await saveAll(page, directory, `5-${name}`);
  };
  await visit("Machines", "zone-1", "machines");
  const pending = deployment("shop", "render", 1, { nodeSelector: { gpu: "yes" } });
  await shop.apply({ "more.yaml": manifest(pending, deployment("shop", "export", 1, {}, "exit 3")) });
  await visit("node-1", "Version", "machine");
  await visit("What happened", "verified in this browser", "incidents");
  await visit("Programs", "exited with code 3", "programs");
  await visit("web", "GET /orders", "program");
  await visit("Apps", "export is down", "apps");
  await visit("Volumes", "orders", "volumes");
  await Promise.all((await shop.otherVoters()).map((daemon) => daemon.cutPower()));
  await visit("Machines", "reaches no quorum", "no-quorum");
  await shop.fleet.founder.cutPower();
  await visit("Machines", "which serves this page", "node-gone");
  await page.getByRole("button", { name: "Log out" }).click();
  await saveAll(page, directory, "login");
}

await using browser = await launchBrowser();
const tab = await browser.newPage({ viewport: sizes.wide, deviceScaleFactor: all === undefined ? 1.5 : 1 });
if (all !== undefined) {
  await using crowd = await serveCrowd();
  await tab.goto(crowd.link);
  await tab.getByText(/\d%/).first().waitFor();
  await saveAll(tab, all, "200-machines");
  await tab.getByRole("link", { name: "Apps" }).click();
  await saveAll(tab, all, "200-apps");
  await tab.getByRole("link", { name: "Addresses" }).click();
  await saveAll(tab, all, "200-addresses");
}

await using cluster = new Shop();
tab.setDefaultTimeout(60_000);
await cluster.start();
await cluster.backUp();
await tab.goto(await cluster.run("ui"));
await tab.getByText("no problems").waitFor();
await (await cluster.otherVoters())[0]?.cutPower();
for (const text of [/^over$/, "verified in this browser", "no problems", /\d%/])
  await tab.getByText(text).first().waitFor();
// Until a sample of the load lies after the failover.
await tab.waitForTimeout(11_000);
if (all === undefined)
  await tab.screenshot({ path: join(import.meta.dirname, "../../../../docs/ui.png"), fullPage: true });
else await tour(tab, cluster, all);
