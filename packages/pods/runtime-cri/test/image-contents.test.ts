import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { parseImageConfig } from "../src/core/image-config.ts";
import { resolveInImage } from "../src/docker/image-path.ts";
import { resolveAccount, resolveUser } from "../src/docker/image-user.ts";

const outside = mkdtempSync(join(tmpdir(), "revoada-image-"));
const root = join(outside, "root");
mkdirSync(join(root, "etc"), { recursive: true });
writeFileSync(join(outside, "private"), "");
writeFileSync(join(root, "users"), "git:x:1000:1000::/:\nhuge:x:4294967296:0::/:\n");
writeFileSync(join(root, "etc/group"), "staff:x:50:anna,git\n");
const links = { "etc/passwd": "/users", absolute: outside, up: "..", loop: "loop" };
for (const [name, target] of Object.entries(links)) symlinkSync(target, join(root, name));
afterAll(() => rmSync(outside, { recursive: true }));

test.each(["/absolute/private", "/up/private", "/../private", "/loop", "/users/below"])(
  "%s is not in the image",
  (path) => {
    expect(resolveInImage(root, path)).toBeUndefined();
  },
);

test("links are resolved against the image's root", () => {
  expect(resolveInImage(root, "/up/etc/passwd")).toBe(join(root, "users"));
});

test("users and groups are looked up in the image", async () => {
  expect(await resolveUser(root, "git")).toEqual({ uid: 1000 });
  expect(await resolveUser(root, "7:staff")).toEqual({ uid: 7, gid: 50 });
  await expect(resolveUser(root, "root")).rejects.toThrow('the image has no "root" in /etc/passwd');
  await expect(resolveUser(root, "huge")).rejects.toThrow("no valid id");
});

test.each([
  ["git", { uid: 1000, gid: 1000, groups: [50] }],
  ["1000", { uid: 1000, gid: 1000, groups: [50] }],
  ["git:7", { uid: 1000, gid: 7, groups: [] }],
  ["4711", { uid: 4711, gid: 0, groups: [] }],
])("a command of the user %s gets the groups that Docker gives it", async (user, account) => {
  expect(await resolveAccount(root, user)).toEqual(account);
});

test("a health check gets the image's shell and Docker's defaults, and NONE turns it off", () => {
  const checkOf = (config: object | null) => parseImageConfig(JSON.stringify({ config })).healthCheck;
  expect(checkOf({ Shell: ["bash", "-ec"], Healthcheck: { Test: ["CMD-SHELL", "up"], Interval: 5e8 } })).toEqual({
    command: ["bash", "-ec", "up"],
    periodSeconds: 1,
    timeoutSeconds: 30,
    failureThreshold: 3,
  });
  expect(checkOf({ Healthcheck: { Test: ["CMD", "up"], StartPeriod: 3e11, StartInterval: 2e9 } })).toMatchObject({
    startPeriodSeconds: 300,
    startIntervalSeconds: 2,
  });
  expect(checkOf({ Healthcheck: { Test: ["NONE"] } })).toBeUndefined();
  expect(checkOf(null)).toBeUndefined();
});

test("a health check that would swell the list of all containers is refused", () => {
  const config = { Healthcheck: { Test: ["CMD", "x".repeat(20_000)] } };
  expect(() => parseImageConfig(JSON.stringify({ config }))).toThrow("HEALTHCHECK");
});
