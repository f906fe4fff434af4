import { expect, test } from "vitest";
import { outdatedTraefik } from "../src/manifests/traefik-watch.ts";
import { bundledTag, olderTraefikIn } from "../src/manifests/traefik.ts";

const labels = { "app.kubernetes.io/name": "traefik" };
const podOf = (image: string, ready = "True") => ({
  metadata: { labels },
  spec: { containers: [{ image: "busybox:1.0" }, { image }] },
  status: { conditions: [{ type: "Ready", status: ready }] },
});
const problemOf = (image: string, pods: readonly object[] = [], matchLabels: object = labels) =>
  outdatedTraefik({ spec: { selector: { matchLabels }, template: podOf(image) } }, () => Promise.resolve(pods));

test.each([
  ["traefik:v3.7.23", "traefik:v3.8.3"],
  ["traefik:3.7", "traefik:v3.8.3"],
  ["registry.example:5000/library/traefik:v3.8.2@sha256:00", "registry.example:5000/library/traefik:v3.8.3"],
  ["traefik:v3.8.3", undefined],
  ["traefik:v3.8.10", undefined],
  ["traefik:v3.10.0", undefined],
  ["traefik:v3.8", undefined],
  ["traefik:latest", undefined],
  ["example/my-traefik:v1.0.0", undefined],
])("beside v3.8.3, the image %s is updated to %s", (image, newImage) => {
  expect(olderTraefikIn(podOf(image), "v3.8.3")?.newImage).toBe(newImage);
});

test("an older Traefik is reported with the command, unless it came from the chart", async () => {
  expect(await problemOf("traefik:v3.7.1")).toMatch(/^Traefik v3.7.1 is older .* revoada manifest traefik --update$/);
  expect(await problemOf("traefik:v3.7.1", [], { ...labels, "app.kubernetes.io/instance": "a" })).toBeUndefined();
  expect(await outdatedTraefik(undefined, () => Promise.resolve([]))).toBeUndefined();
});

test("an update is reported as unfinished while an older pod is ready", async () => {
  const image = `traefik:${await bundledTag()}`;
  expect(await problemOf(image, [podOf("traefik:v3.7.1")])).toContain("its update has not finished");
  expect(await problemOf(image, [podOf("traefik:v3.7.1", "False"), podOf(image)])).toBeUndefined();
});
