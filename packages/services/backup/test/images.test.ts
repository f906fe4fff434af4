import { imagesOfWorkloads } from "@revoada/workload/internal/images";
import { pinsOf, refOf, valueOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { changedImageWarnings, unknownImageWarnings } from "../src/core/images.ts";
import { planNamespace } from "../src/core/namespace-plan.ts";
import { previewImages } from "../src/restore-images.ts";
import { answerBackup } from "../src/service/control.ts";
import { fakeHost, signal } from "./fake-host.ts";
import { object } from "./objects.ts";

const image = "registry.test/shop:stable";
const digest = (version: number): string => `@sha256:${String(version).repeat(64)}`;
const spec = {
  containers: [{ name: "main", image }],
  volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
};
const job = object("batch/Job", "shop/migrate", { spec: { template: { spec } } });
const view = { places: new Map(), nodes: new Map(), newUid: () => "new", wallMs: 0 };

function pod(version: number, owner?: object, phase = "Running") {
  const containerStatuses = [{ name: "main", image, imageID: `registry.test/shop${digest(version)}` }];
  const metadata = owner && { ownerReferences: [{ ...owner, controller: true }] };
  return object("Pod", "shop/pod", { spec, status: { phase, containerStatuses } }, metadata);
}

const completed = (version: number) => [
  job,
  pod(version, { apiVersion: "batch/v1", kind: "Job", name: "migrate", uid: "migrate" }, "Succeeded"),
];

test("a backup has the digest of a completed Job, and a workload without pods is named", () => {
  expect(unknownImageWarnings(imagesOfWorkloads(completed(1)))).toEqual([]);
  expect(unknownImageWarnings(imagesOfWorkloads([job]))).toEqual([
    `warning: the backup has no digest of ${image}, so Job shop/migrate runs what the tag names now`,
  ]);
});

test("a restored pod without an owner runs the bytes of the saved one", () => {
  const [restored] = planNamespace("shop", { ...view, saved: [pod(1)], present: [pod(2)] }).groups.flat();
  expect(pinsOf(restored as Pod)).toMatchObject({ containers: { main: { digest: digest(1) } }, isRestored: true });
});

test("the pod of an operator leaves its bytes to the owner as that is restored", () => {
  const database = (uid: string) => object("example.dev/Database", "shop/db", {}, { uid });
  const saved = [database("then"), pod(1, { apiVersion: "example.dev/v1", kind: "Database", name: "db", uid: "then" })];
  expect(planNamespace("shop", { ...view, saved, present: [database("now")] }).groups.flat()).toMatchObject([
    { kind: "Database" },
    { kind: "ImageHandover", spec: { owner: "now", pins: { containers: { main: { digest: digest(1) } } } } },
  ]);
});

test("the restore of a claim warns only of its own programs that run other bytes now", () => {
  expect(changedImageWarnings("data", completed(1), completed(2))).toEqual([
    expect.stringMatching(/Job shop\/migrate now runs .*222\), and this data is from .*111\).*--namespace shop$/),
  ]);
  expect(changedImageWarnings("data", completed(1), completed(1))).toEqual([]);
  expect(changedImageWarnings("other", completed(1), completed(2))).toEqual([]);
});

/** A restore on node `a`. Node `b` has no image. */
async function restoring(saved: readonly KubernetesObject[], present: readonly KubernetesObject[]) {
  const host = fakeHost({ nodes: { list: () => [{ id: "id-b", name: "b", isAlive: true }] } });
  const node = object("Node", "b", {}, { annotations: { "revoada.dev/pulled-images": "{}" } });
  const writes = [node, ...present].map((one) => ({ type: "put", ref: refOf(one), value: valueOf(one) }) as const);
  await host.objects.write({ expect: [], writes });
  const own = { host, signal, warn: () => undefined } as never;
  const programs = {
    backup: { manifest: { blobs: [] } } as never,
    ...{ objects: saved, images: imagesOfWorkloads(saved), nodes: new Map(), volumes: [], replaces: true },
  };
  return { preview: async () => (await previewImages(own, programs)).join("\n") };
}

const running = (version: number) => [
  job,
  pod(version, { apiVersion: "batch/v1", kind: "Job", name: "migrate", uid: "migrate" }),
];

test.for([
  ["ran then", running(1), [job], true],
  ["had not started then, and runs now", [job], running(2), true],
  ["had not started then, and does not run now", [job], [job], false],
] as const)("whether a restore waits for the image of a program that %s", async ([, saved, present, waits]) => {
  const { preview } = await restoring(saved, present);
  expect((await preview()).includes("node b must first get the image")).toBe(waits);
});

test("a slow client gets every warning before the result", async () => {
  const warning = (step: string) => ({ step, bytes: 0, totalBytes: 0, isWarning: true });
  const restore = async (_order: unknown, { onProgress }: { onProgress: (progress: object) => void }) => {
    for (const step of ["first", "second"]) onProgress(warning(step));
    onProgress({ step: "writing", bytes: 0, totalBytes: 0 });
    return "done";
  };
  const items: object[] = [];
  for await (const item of answerBackup({ restore } as never, { verb: "restore" }, signal)) items.push(item);
  expect(items.slice(0, 2)).toEqual([{ progress: warning("first") }, { progress: warning("second") }]);
  expect(items.at(-1)).toEqual({ result: "done" });
});
