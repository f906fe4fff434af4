import { silentLogger, silentMetrics } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { NodePortProxy } from "@revoada/pod-network";
import type { Pod } from "@revoada/workload/objects";
import { expect, onTestFinished, test, vi } from "vitest";
import { NodeNetwork, type NodeNetworkOptions } from "../src/pods/node-network.ts";

const pod = { metadata: { name: "web", uid: "1" } } as Pod;

/** A node without containers, whose Service leads to `pod` while that is ready. */
async function start() {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const clock = virtualClock();
  const catalog = memoryCatalog();
  const objects = objectCatalog(catalog, jsonObjectCodec());
  const setReady = async (ready: boolean) => {
    const place = { namespace: "shop", name: "web" };
    const slice = {
      metadata: { labels: { "kubernetes.io/service-name": "web" } },
      endpoints: [{ addresses: ["10.244.0.2"], targetRef: { uid: "1" }, conditions: { ready } }],
    };
    await objects.write({
      writes: [
        { type: "put", ref: { ...place, kind: "Service" }, value: { spec: { clusterIP: "10.96.0.20" } } },
        { type: "put", ref: { ...place, group: "discovery.k8s.io", kind: "EndpointSlice" }, value: slice },
      ],
    });
    await clock.advanceAsync(500);
  };
  const network = await NodeNetwork.start({
    ...{ clock, objects, signal: stop.signal, logger: silentLogger, metrics: silentMetrics },
    node: { name: "a", address: "127.0.0.1" },
    config: {},
    directory: "unused",
    nodes: { list: () => [], onChange: () => () => {} },
    addresses: { forwarded() {} },
    policies: { catalog, mode: {}, isWorker: () => false },
  } as unknown as NodeNetworkOptions);
  await setReady(true);
  return { network, clock, setReady };
}

test.for(["resolve", "reject"] as const)("a pod counts as routed until the pass that drops it does %s", async (end) => {
  const { network, clock, setReady } = await start();
  const pass = Promise.withResolvers<void>();
  using sync = vi.spyOn(NodePortProxy.prototype, "sync").mockReturnValue(pass.promise);
  await setReady(false);
  expect(sync).toHaveBeenCalled();
  expect(network.isRouted(pod)).toBe(true);
  pass[end](end === "reject" ? (new Error("refused") as never) : undefined);
  await clock.advanceAsync(1);
  expect(network.isRouted(pod)).toBe(false);
});
