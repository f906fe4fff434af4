import { servedFace } from "@example/config-http";
import type { ClusterAccess, FaceEndpoint, FormatRegistry, ServedFaceContext } from "@revoada/fabric";
import { realTime, servedFaceContract, type ServedFaceFixture } from "@revoada/fabric/contract/served-face";
import { memoryFaceContext } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { describe, expect, test } from "vitest";

const urlOf = (endpoint: FaceEndpoint): string => (endpoint.type === "tcp" ? endpoint.url : "");

function contextOf(): ServedFaceContext {
  const access = {
    verifyToken: async (token: string) =>
      ({ "anna's": { sub: "anna", aud: ["config-http"] }, "a pod's": { aud: ["kubernetes"] } })[token],
  } as Partial<ClusterAccess> as ClusterAccess;
  const formats = {} as FormatRegistry;
  return memoryFaceContext({ access, formats, clock: systemClock(), random: systemRandom(), directory: "unused" });
}

async function fixture(): Promise<ServedFaceFixture> {
  return {
    time: realTime(systemClock()),
    context: contextOf(),
    create: (endpoint) =>
      servedFace({ listen: endpoint === undefined ? "127.0.0.1:0" : new URL(urlOf(endpoint)).host }),
    async askAnonymously(endpoint) {
      try {
        const { status } = await fetch(`${urlOf(endpoint)}/default/site/title`);
        return status === 401 ? "refused" : "answered";
      } catch {
        return "silent";
      }
    },
    async [Symbol.asyncDispose]() {},
  };
}

describe("contract", () => {
  for (const { name, run } of servedFaceContract(fixture)) test(name, run);
});

test("a key of a ConfigMap is served as text to those who have a token", async () => {
  const context = contextOf();
  const ref = { kind: "ConfigMap", namespace: "default", name: "site" };
  const value = { apiVersion: "v1", kind: "ConfigMap", data: { title: "Höhle" } };
  await context.objects.write({ writes: [{ type: "put", ref, value }] });
  await using face = await servedFace({ listen: "127.0.0.1:0" }).start(context);
  const headers = { authorization: "Bearer anna's" };
  const [endpoint] = face.endpoints as [FaceEndpoint];
  expect(await (await fetch(`${urlOf(endpoint)}/default/site/title`, { headers })).text()).toBe("Höhle");
  expect((await fetch(`${urlOf(endpoint)}/default/site/missing`, { headers })).status).toBe(404);
  const ofPod = { headers: { authorization: "Bearer a pod's" } };
  expect((await fetch(`${urlOf(endpoint)}/default/site/title`, ofPod)).status).toBe(401);
});

test("an address without a port is refused before anything starts", () => {
  expect(() => servedFace({ listen: "localhost" })).toThrow("listen: expected host:port");
});
