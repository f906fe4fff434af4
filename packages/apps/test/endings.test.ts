import { expect, test } from "vitest";
import { World } from "./world.ts";

const inProject = { namespace: "photos", labels: { "compose.revoada.dev/project": "photos" } };
const endedWith = (exitCode: number) => ({
  ...inProject,
  metadata: { annotations: { "revoada.dev/ended": JSON.stringify([{ pod: "any", exitCode }]) } },
});

test.each([
  [0, "running"],
  [3, "down, pod: db exits with 3, and is not restarted. To start it, run: revoada compose -p photos start db"],
])("a project of which a service has ended with %d is %s", async (exitCode, expected) => {
  const world = await World.start(async (own) => {
    await own.deployment("worker", inProject);
    await own.podOf("worker", {}, inProject);
    await own.deployment("db", endedWith(exitCode));
  });
  await world.pass(7);
  expect(await world.says("photos")).toBe(expected);
});

test("a project is down if the service behind its host has ended, even with 0", async () => {
  const world = await World.start(async (own) => {
    await own.deployment("web", endedWith(0));
    await own.service("web", {}, inProject);
    await own.ingress("web", inProject);
    own.proxy = () => ({ status: 503 });
  });
  await world.pass(7);
  expect(await world.says("photos")).toMatch(/^down, pod: web exits with 0, and is not restarted/);
});
