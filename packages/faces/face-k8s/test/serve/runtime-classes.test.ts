import { expect, test } from "vitest";
import { adminClient, created } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

test("a pod gets the settings of its RuntimeClass, and is refused if they conflict or the class is missing", async () => {
  await using face = await startTestFace();
  const ask = await adminClient(face);
  const classes = "/apis/node.k8s.io/v1/runtimeclasses";
  const create = async (spec: object) => {
    const body = {
      metadata: { generateName: "pod-" },
      spec: { containers: [{ name: "main", image: "app" }], ...spec },
    };
    return (await ask("/api/v1/namespaces/default/pods", { method: "POST", body })).json;
  };
  const refusal = (text: string) => ({ code: 403, message: expect.stringContaining(text) });
  const runtimeClassName = "sandboxed";
  const scheduling = { nodeSelector: { sandbox: "yes" } };
  const overhead = { cpu: "250m" };
  await created(ask, classes, {
    metadata: { name: runtimeClassName },
    handler: "runsc",
    overhead: { podFixed: overhead },
    scheduling,
  });
  expect(await create({ runtimeClassName })).toMatchObject({ spec: { overhead, ...scheduling } });
  expect(await create({ runtimeClassName, overhead: { cpu: "1" } })).toMatchObject(refusal("Overhead doesn't match"));
  expect(await create({ runtimeClassName, nodeSelector: { sandbox: "no" } })).toMatchObject(refusal("conflict"));
  await ask(`${classes}/${runtimeClassName}`, { method: "DELETE" });
  expect(await create({ runtimeClassName })).toMatchObject(refusal('RuntimeClass "sandboxed" not found'));
  expect(await create({ runtimeClassName: "process" })).toMatchObject({ kind: "Pod" });
});
