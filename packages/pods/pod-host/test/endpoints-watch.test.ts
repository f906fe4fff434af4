import { silentLogger } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { ServiceIndex } from "@revoada/pod-network";
import { expect, onTestFinished, test, vi } from "vitest";
import { EndpointsWatch } from "../src/pods/endpoints-watch.ts";

const refOf = (kind: string) => ({ kind, namespace: "shop", name: "web" });
const service = { ref: refOf("Service"), value: { spec: { clusterIP: "10.96.0.20" } } };
const slice = { ref: refOf("EndpointSlice"), value: { metadata: { labels: { "kubernetes.io/service-name": "web" } } } };

async function start() {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const clock = virtualClock();
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const index = new ServiceIndex();
  const onChange = vi.fn<() => void>();
  const watch = new EndpointsWatch({ clock, objects, signal: stop.signal, logger: silentLogger }, index, onChange);
  const store = (ip: string) =>
    objects.write({
      writes: [{ type: "put", ref: refOf("Endpoints"), value: { subsets: [{ addresses: [{ ip }] }] } }],
    });
  await store("192.0.2.1");
  const addresses = () => index.list().flatMap(({ endpoints }) => endpoints.map(({ address }) => address));
  return { clock, index, onChange, watch, store, addresses };
}

test("a node reads no Endpoints for a new Service that soon gets a slice", async () => {
  const { clock, index, onChange, watch } = await start();
  await watch.adjust();
  for (const object of [service, slice]) {
    index.replace(undefined, object);
    await watch.adjust();
    await clock.advanceAsync(900);
  }
  expect(onChange).not.toHaveBeenCalled();
});

test("a Service has its current Endpoints in the first pass and whenever it lacks slices again", async () => {
  const { clock, index, onChange, watch, store, addresses } = await start();
  index.replace(undefined, service);
  await watch.adjust();
  expect(addresses()).toEqual(["192.0.2.1"]);
  index.replace(undefined, slice);
  await watch.adjust();
  await store("192.0.2.2");
  await clock.advanceAsync(2_000);
  expect(onChange).toHaveBeenCalledTimes(1);
  index.replace(slice, undefined);
  await watch.adjust();
  expect(addresses()).toEqual([]);
  await clock.advanceAsync(2_000);
  expect(addresses()).toEqual(["192.0.2.2"]);
});
