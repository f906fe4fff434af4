/** Uses the built site in Debian's Chromium. `SITE_SCREENSHOTS` names a folder for a picture of each test's last page. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { extname, join } from "node:path";
import { after, afterEach, test } from "node:test";
import { chromium } from "playwright-core";
import { base, outputFolder } from "../src/paths.ts";

const types: Record<string, string> = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
};

const browser = await chromium.launch({
  executablePath: "/usr/bin/chromium",
  args: ["--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--no-proxy-server", "--disable-gpu"],
});
const server = createServer(({ url = "" }, response) => {
  const file = new URL(url, home).pathname.replace(/\/$/, "/index.html").slice(base.length);
  readFile(join(outputFolder, file)).then(
    (body) => response.writeHead(200, { "content-type": types[extname(file)] ?? "application/octet-stream" }).end(body),
    () => response.writeHead(404).end(),
  );
}).listen(0, "127.0.0.1");
await once(server, "listening");
const home: string = `http://127.0.0.1:${(server.address() as AddressInfo).port}${base}`;

const page = await browser.newPage({ viewport: { width: 1440, height: 1000 } });
const faults: string[] = [];
page.on("pageerror", ({ message }) => faults.push(message));
page.on("console", (line) => line.type() === "error" && faults.push(`${line.text()} ${line.location().url}`));
page.on("request", (request) => request.url().startsWith(home) || faults.push(`requested ${request.url()}`));

afterEach(async ({ name }) => {
  const folder = process.env["SITE_SCREENSHOTS"];
  if (folder) await page.screenshot({ path: join(folder, `${name.replaceAll(/\W+/g, "-")}.png`), fullPage: true });
  assert.deepEqual(faults.splice(0), []);
});

after(async () => {
  await browser.close();
  server.close();
});

async function search(text: string) {
  await page.goto(home);
  // The button is in the HTML before Vue has attached its handler.
  await page.waitForFunction("document.querySelector('#app').__vue_app__ !== undefined");
  await page.getByRole("button", { name: "Search" }).click();
  await page.locator("#localsearch-input").fill(text);
  return page.locator("#localsearch-list");
}

void test("the first result for an interface is its page", async () => {
  const results = await search("StateMachine");
  await results.locator("a").first().click();
  await page.getByRole("heading", { level: 1, name: "StateMachine" }).waitFor();
});

void test("search finds an error code in the manual", async () => {
  const results = await search("RAFT_NO_QUORUM");
  await results.locator('a[href*="docs/errors"]').first().waitFor();
});

void test("search leads from the name of an export to its reference", async () => {
  const results = await search("parseStoreId");
  await results.locator('a[href$="#revoadafabric"]').click();
  await page.locator("#revoadafabric ~ details summary").first().click();
  await page.getByRole("link", { name: "parseStoreId" }).first().click();
  await page.getByRole("heading", { name: "Function parseStoreId" }).waitFor();
});

void test("the reference has a search of its own, which finds methods", async () => {
  await page.goto(`${home}api/`, { waitUntil: "networkidle" });
  await page.locator("#tsd-search-trigger").click();
  await page.waitForFunction("document.querySelector('#tsd-search-status').textContent === ''");
  await page.locator("#tsd-search-input").fill("readBarrier");
  await page.locator('#tsd-search-results a[href*=".Consensus.html"]').click();
  await page.getByRole("heading", { name: "Interface Consensus" }).waitFor();
});

void test("plumbing is named, but has no reference", async () => {
  await page.goto(`${home}reference/`);
  await page.getByText("@revoada/workload/rights").waitFor();
  assert.equal(await page.getByRole("link", { name: "@revoada/workload/rights" }).count(), 0);
  // Only our own packages import these.
  for (const name of ["sealEnvelope", "decodeCborInPlace"])
    assert.equal(await page.locator(`a[href$=".${name}.html"]`).count(), 0, name);
  assert.equal(await page.locator('a[href$="fabric_util.FieldReader.html"]').count(), 1);
});

void test("the home page shows an app and the library, and the navigation begins with the handbook", async () => {
  await page.goto(home);
  await page.getByText("revoada compose up").first().waitFor();
  await page.getByText("await using cluster").first().waitFor();
  assert.equal(await page.locator(".VPSidebar h2").first().textContent(), "Handbook");
});

void test("the home page fits a phone", async () => {
  await page.setViewportSize({ width: 390, height: 800 });
  await page.goto(home);
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390);
});
