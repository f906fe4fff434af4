import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { dockerOptionsAnnotation } from "../src/contract/docker-options.ts";
import { dockerOptionsOf, mustExist } from "../src/core/agent/docker-options.ts";
import type { Container } from "../src/types/container.ts";

function podWith(options: object, more: Partial<Container> = {}, volume: object = { emptyDir: {} }): Pod {
  const container = { name: "main", volumeMounts: [{ name: "a", mountPath: "/a" }], ...more };
  const metadata = { name: "web", annotations: { [dockerOptionsAnnotation]: JSON.stringify({ main: options }) } };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec: { containers: [container], volumes: [{ name: "a", ...volume }] },
  };
}

function read(...parts: Parameters<typeof podWith>): unknown {
  const pod = podWith(...parts);
  return dockerOptionsOf(pod, pod.spec.containers[0] as Container);
}

const usb = { hostPath: { path: "/dev/bus/usb" } };

test.each([
  [
    { seccomp: '{"defaultAction":"SCMP_ACT_ALLOW"}' },
    { securityContext: { seccompProfile: { type: "Unconfined" } } },
    undefined,
  ],
  [{ deviceRules: ["c 189:* rw"] }, {}, usb],
  [{ deviceRules: ["b 8:* r"] }, {}, { hostPath: { path: "/dev" } }],
  [{ cgroupNamespace: "host" }, { securityContext: { privileged: true } }, undefined],
  [{ mounts: { "/a": { flags: ["rshared"] } } }, { securityContext: { capabilities: { add: ["SYS_ADMIN"] } } }, usb],
])("%j needs a field that Pod Security controls", (options, container, volume) => {
  expect(read(options)).toEqual({ problem: expect.stringContaining("needs") });
  expect(read(options, container, volume)).toEqual(options);
});

test("only a pod's own volume gets an owner", () => {
  const options = { mounts: { "/a": { uid: 5 } } };
  const part = { volumeMounts: [{ name: "a", mountPath: "/a", subPath: "b" }] };
  expect(read(options)).toEqual(options);
  for (const found of [read(options, {}, usb), read(options, part)]) expect(found).toHaveProperty("problem");
});

test("a hostPath is created unless its mount says that it must exist", () => {
  expect(mustExist(podWith({ mounts: { "/a": { mustExist: true } } }, {}, usb), "a")).toBe(true);
  expect(mustExist(podWith({}, {}, usb), "a")).toBe(false);
});
