import type { VolumeRequest } from "@revoada/fabric";
import { expect, test } from "vitest";
import type { Holders } from "../src/node/holders.ts";
import { standbyMounter } from "../src/node/mounter.ts";
import { PointMounts } from "../src/node/point-mounts.ts";

const options = { signal: new AbortController().signal };

function requestFor(historyPoint: number, { isRunning = false, readOnly = true } = {}): VolumeRequest {
  const pod = { uid: "viewer", namespace: "shop", name: "viewer", serviceAccount: "default", isRunning };
  const persistent = { name: "pv", claimName: "data", accessModes: [], mountOptions: [], isBlock: false };
  return { pod, name: "data", source: {}, readOnly, historyPoint, persistent };
}

/** It has no holder, so a mount that asked one for the live files would fail. */
function mounterWithViews() {
  const open: string[] = [];
  const points = new PointMounts(async ({ namespace, name }, point) => {
    const path = `/${namespace}/${name}/${point}`;
    open.push(path);
    return { path, [Symbol.asyncDispose]: async () => void open.pop() };
  });
  return { open, mounter: standbyMounter({ all: new Map() } as unknown as Holders, points) };
}

test("a pod gets one view of a point of its own namespace, with its owners, until it is unmounted", async () => {
  const { open, mounter } = mounterWithViews();
  for (const isRunning of [false, true])
    expect(await mounter.mount(requestFor(7, { isRunning }), options)).toEqual({ path: "/shop/data/7" });
  expect([open, await mounter.pods()]).toEqual([["/shop/data/7"], ["viewer"]]);
  await mounter.unmount("viewer", options);
  expect([open, await mounter.pods()]).toEqual([[], []]);
});

test("a writable mount is refused, and so is a pod that runs on other files than those that it asks for", async () => {
  const { open, mounter } = mounterWithViews();
  await expect(mounter.mount(requestFor(7, { readOnly: false }), options)).rejects.toThrow("read-only claim");
  await expect(mounter.mount(requestFor(7, { isRunning: true }), options)).rejects.toThrow("Create the pod again");
  expect(open).toEqual([]);
});
