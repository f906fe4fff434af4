import { pinsOf } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { job, readyNode, second, task } from "./support/jobs.ts";
import { cluster, nodeId, type Simulated } from "./support/simulated.ts";

const image = "registry.test/shop";
const digest = `@sha256:${"1".repeat(64)}`;
const shop = (fields = {}) => job({}, { Tasks: [task("", { Driver: "docker", Config: { image }, ...fields })] });

function containerNode(name: string, names: string[] = []) {
  const { metadata, status, ...node } = readyNode(name, name.repeat(64));
  return {
    ...node,
    metadata: { ...metadata, annotations: { "revoada.dev/pulled-images": "{}" } },
    status: { ...status, runtimeHandlers: [{ name: "cri" }], images: [{ names }] },
  };
}

/** Runs a job on `a`, and returns its pod. */
async function started(nomad: Simulated, given: Parameters<Simulated["run"]>[0]) {
  await nomad.store(containerNode("a"));
  await nomad.run(given);
  await nomad.step();
  const [pod] = await nomad.objects("Pod");
  const containerStatuses = [{ name: "t", image, imageID: image + digest }];
  await nomad.store({ ...pod, status: { ...pod.status, containerStatuses } });
  return pod;
}

/** Runs the job on `a`, and returns the pod that replaces it after `end`. Of the other nodes, only `c` has the image. */
async function replacement(end: (nomad: Simulated, pod: any) => Promise<unknown>) {
  const nomad = await cluster("");
  const pod = await started(nomad, shop());
  await nomad.store(containerNode("b"));
  await nomad.store(containerNode("c", [image + digest]));
  await end(nomad, pod);
  await nomad.settle();
  return (await nomad.objects("Pod")).find(({ metadata }) => metadata.uid !== pod.metadata.uid);
}

type Ends = Record<string, Parameters<typeof replacement>[0]>;

const moves: Ends = {
  drained: (nomad) => nomad.put(`node/${nodeId("a")}/drain`, { DrainSpec: { Deadline: 60 * second } }),
  async lost(nomad, pod) {
    await nomad.remove(containerNode("a"));
    await nomad.remove(pod);
  },
};

test.for(Object.entries(moves))(
  "a %s allocation goes on with the same bytes, on the node that has them",
  async ([, end]) => {
    const pod = await replacement(end);
    expect(pinsOf(pod)?.containers).toEqual({ t: { image, digest } });
    expect(pod.spec.nodeName).toBe("c");
  },
);

/** Node `c` has said that it cannot run the image. */
function refusingNode(request: object = {}) {
  const node = containerNode("c", [image + digest]);
  const wanted = { namespace: "default", image, checksPlatform: true, ...request };
  const result = { state: "failed", message: "the image is not built for", isForeign: true };
  const annotations = {
    "revoada.dev/wanted-images": JSON.stringify([wanted]),
    "revoada.dev/pulled-images": JSON.stringify({ [["default", image, ...Object.values(request)].join(" ")]: result }),
  };
  return { ...node, metadata: { ...node.metadata, annotations } };
}

test("a lost allocation waits rather than go to a node that cannot run its image, until that is taken back", async () => {
  const nomad = await cluster("");
  const pod = await started(nomad, shop());
  await nomad.store(refusingNode({ digest }));
  await moves["lost"]!(nomad, pod);
  await nomad.settle();
  expect(await nomad.objects("Pod")).toEqual([]);
  await nomad.store(containerNode("c", [image + digest]));
  await nomad.settle();
  expect(await nomad.objects("Pod")).toMatchObject([{ spec: { nodeName: "c" } }]);
});

test.for([
  [[], 0],
  [[{ LTarget: "${node.unique.name}", Operand: "=", RTarget: "c" }], 1],
] as const)(
  "a job with the constraints %j gets %i allocations on a node that has refused its image",
  async ([Constraints, count]) => {
    const nomad = await cluster("");
    await nomad.store(refusingNode({ rollout: "former" }));
    await nomad.run(shop({ Constraints }));
    await nomad.settle();
    expect(await nomad.objects("Pod")).toHaveLength(count);
  },
);

const requests: Ends = {
  "alloc stop": (nomad, pod) => nomad.put(`allocation/${pod.metadata.uid}/stop`, {}),
  "a new version": (nomad) => nomad.run(shop({ Env: { A: "1" } })),
};

test.for(Object.entries(requests))("%s resolves the tag anew", async ([, end]) => {
  expect(pinsOf(await replacement(end))).toBeUndefined();
});

test("a system job goes on with the same bytes on the node that takes the place of a lost one", async () => {
  const nomad = await cluster("");
  const pod = await started(nomad, { ...shop(), Type: "system" });
  await moves["lost"]!(nomad, pod);
  await nomad.store(containerNode("b"));
  await nomad.settle();
  const [next] = await nomad.objects("Pod");
  expect(pinsOf(next)?.containers).toEqual({ t: { image, digest } });
});
