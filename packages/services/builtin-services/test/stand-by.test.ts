import { virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { expect, test, vi } from "vitest";
import { standBy } from "../src/controllers/service.ts";
import { testServices } from "./task-services.ts";

test.for([
  ["a master loads the controllers at once", { role: "master", replica: "voter" }, [1, 1]],
  ["a learner loads them after a pause", { role: "worker", replica: "learner" }, [0, 1]],
  ["a node without a replica does not load them", { role: "worker", replica: "none" }, [0, 0]],
  ["a learner with a role limit does not load them", { replica: "learner", limitedTo: "observer" }, [0, 0]],
  ["a vote-only master does not load them", { role: "master", replica: "voter", voteOnly: "1" }, [0, 0]],
] as const)("in a cluster with a pod, %s", async ([, record, expected]) => {
  const clock = virtualClock();
  const preloadService = vi.fn<() => void>();
  const services = testServices(clock);
  const objects = objectCatalog(services.catalog, storedObjectCodec(defaultFormats()));
  await objects.write({ writes: [{ type: "put", ref: { kind: "Pod", name: "web" }, value: {} }] });
  const keys = new Map("voteOnly" in record ? [["vote-only", record.voteOnly]] : []);
  const nodes = {
    formation: () => ({ nodes: new Map([[services.node.id, record]]) }),
    membership: () => ({ members: new Map([[services.node.id, { keys }]]) }),
    onChange: () => () => {},
  };
  const faces = ["Pod", "Unused"].map((kind) => ({ triggers: [{ group: "", kind }], controller: () => {} }));
  const preloadController = vi.fn<() => void>();
  void standBy({ ...services, nodes, faces, tasks: { preloadService, preloadController } } as never);
  await clock.advanceAsync(1_000);
  const early = preloadService.mock.calls.length;
  await clock.advanceAsync(10_000);
  expect([early, preloadService.mock.calls.length]).toEqual(expected);
  expect(preloadController.mock.calls.flat()).toEqual(faces.slice(0, expected[1]));
});
