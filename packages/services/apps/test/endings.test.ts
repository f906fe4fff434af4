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

test.each([
  [0, "a stop of db"],
  [300, undefined],
])("an outage %d s after the stop of a service is excused as %s, until that has started", async (seconds, excuse) => {
  const world = await World.start(async (own) => {
    await own.webApp("web", inProject);
    await own.deployment("db", inProject);
    await own.podOf("db", {}, inProject);
  });
  await world.pass(100);
  await world.deployment("db", { ...inProject, replicas: 0 });
  await world.pass(seconds);
  world.proxy = () => ({ status: 500 });
  const standing = async (afterSeconds: number) => {
    await world.pass(afterSeconds);
    const app = await world.app("photos");
    return [app?.state, app?.planned];
  };
  expect(await standing(400)).toEqual(["down", excuse]);
  await world.deployment("db", inProject);
  expect(await standing(60)).toEqual(["down", excuse]);
  expect(await standing(120)).toEqual(["down", undefined]);
});
