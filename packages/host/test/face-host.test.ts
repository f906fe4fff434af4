import { createServer, type AddressInfo } from "node:net";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { memoryCatalog, memoryFaceContext, virtualClock } from "@revoada/fabric/memory";
import { systemRandom } from "@revoada/fabric/node";
import { defaultFormats } from "@revoada/format";
import { expect, onTestFinished, test, vi } from "vitest";
import { FaceHost } from "../src/faces/face-host.ts";
import type { FaceSetting } from "../../../apps/node/src/faces/load.ts";

async function host(settings: readonly FaceSetting[]) {
  const clock = virtualClock();
  const directory = await mkdtemp(join(tmpdir(), "revoada-faces-"));
  const catalog = memoryCatalog();
  const context = memoryFaceContext({ clock, random: systemRandom(), formats: defaultFormats(), directory, catalog });
  const serving: string[] = [];
  const onServing = (face: string) => void serving.push(face);
  const faces = FaceHost.start(settings, { ...context, catalog, directory, onServing });
  onTestFinished(async () => {
    await faces[Symbol.asyncDispose]();
    await rm(directory, { recursive: true });
  });
  return { faces, clock, serving };
}

test("a face whose port is in use is reported, and served once the port is free", async () => {
  const occupant = createServer().listen(0, "127.0.0.1");
  await once(occupant, "listening");
  const listen = `127.0.0.1:${(occupant.address() as AddressInfo).port}`;
  const { faces, clock, serving } = await host([{ package: "@example/config-http", listen }]);
  await vi.waitFor(() => expect(faces.reports()[0]).toMatchObject({ state: "failed", endpoints: [] }), 15_000);
  expect(faces.reports()[0]?.error).toContain("EADDRINUSE");
  await new Promise((resolve) => occupant.close(resolve));
  clock.advance(1000);
  await vi.waitFor(
    () => expect(faces.reports()[0]).toMatchObject({ state: "serving", endpoints: [`http://${listen}`] }),
    15_000,
  );
  expect(serving).toEqual(["config-http"]);
});

test("a package that is not installed and one that is no face are reported, and the others are served", async () => {
  const { faces } = await host([
    { package: "@example/missing" },
    { package: "@example/three-regions" },
    { package: "@example/config-http", listen: "127.0.0.1:0" },
  ]);
  await vi.waitFor(
    () => expect(faces.reports().map(({ state }) => state)).toEqual(["failed", "failed", "serving"]),
    15_000,
  );
  expect(faces.reports()[0]?.error).toContain("it is not installed here");
  expect(faces.reports()[1]?.error).toContain("it exports no function `servedFace`");
});

test("awaitStart reports the outcome of a face's first start, and nothing for other packages", async () => {
  const { faces } = await host([
    { package: "@example/missing" },
    { package: "@example/config-http", listen: "127.0.0.1:0" },
  ]);
  const packages = ["@example/missing", "@example/config-http", "@example/other"];
  const reports = await Promise.all(packages.map((name) => faces.awaitStart(name)));
  expect(reports.map((report) => report?.state)).toEqual(["failed", "serving", undefined]);
});

test("awaitStart gives up on a face that is still starting after ten seconds", async () => {
  const { faces, clock } = await host([{ package: "@example/config-http", listen: "127.0.0.1:0" }]);
  const report = faces.awaitStart("@example/config-http");
  clock.advance(10_000);
  expect(await report).toMatchObject({ state: "starting" });
});
