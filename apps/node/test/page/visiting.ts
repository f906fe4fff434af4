import type { Browser, Locator, Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";

/** A new browser profile. The test fails on an error in the console that is not `expected`, and on a request to another origin. */
export async function openPage(browser: Browser, link: string, expected?: RegExp): Promise<Page> {
  const page = await browser.newPage();
  const faults: string[] = [];
  page.setDefaultTimeout(40_000);
  page.on("pageerror", ({ message }) => faults.push(message));
  page.on(
    "console",
    (line) => line.type() === "error" && expected?.test(line.text()) !== true && faults.push(line.text()),
  );
  page.on("request", (request) => new URL(request.url()).origin !== new URL(link).origin && faults.push(request.url()));
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") console.error(await page.locator("body").innerText());
    await page.close();
    expect(faults).toEqual([]);
  });
  await page.goto(link);
  return page;
}

export const follow = (page: Page, name: string): Promise<void> =>
  page.getByRole("link", { name, exact: true }).click();
export const see = (place: Page | Locator, text: string | RegExp): Promise<void> =>
  place.getByText(text).first().waitFor();
