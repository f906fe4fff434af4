import type { RunPod, RunSpec } from "@revoada/fabric";
import { expect, test } from "vitest";
import { containerConfig } from "../src/core/container-config.ts";
import { credentialsFor, formatImage, type ImageReference, parseImage } from "../src/core/image-reference.ts";
import { hostsFile, isUserNamespace, resolverOf, sandboxConfig } from "../src/core/sandbox-config.ts";

const pod: RunPod = { id: "1", namespace: "shop", name: "web", ports: [], hostNetwork: false };
const digest = `@sha256:${"a".repeat(64)}`;
const node = { servers: ["192.0.2.53"], searches: ["lan"], options: [] };

function configOf(spec: Partial<RunSpec>, image = {}, setting = {}) {
  const base = {
    name: "main",
    run: 0,
    command: [],
    args: [],
    environment: {},
    limits: {},
    mounts: [],
    stdin: false,
    exclusive: false,
  };
  const files = { hosts: "/h", terminationMessage: "/m", seccompProfiles: "/profiles" };
  return containerConfig(
    pod,
    { ...base, ...spec },
    { id: "i", repoTags: [], repoDigests: [], size: 1, uid: null, username: "", pinned: false, ...image },
    files,
    setting,
  );
}

test.for([
  ["nginx", "docker.io/library/nginx:latest"],
  ["index.docker.io/team/app:1.2", "docker.io/team/app:1.2"],
  ["localhost:5000/app", "localhost:5000/app:latest"],
  [`registry.test/a/b:1${digest}`, `registry.test/a/b${digest}`],
] as const)("the image %s is %s", ([name, full]) => {
  expect(formatImage(parseImage(name) as ImageReference)).toBe(full);
});

test.for(["", "Nginx", "nginx:", "a b", "registry.test/../x", "nginx@sha256:1"])(
  "the image name %j is invalid",
  (name) => {
    expect(parseImage(name)).toBeUndefined();
  },
);

test.for([
  ["https://index.docker.io/v1/", "nginx", true],
  ["*.registry.test", "eu.registry.test/app", true],
  ["registry.test/team", "registry.test/team/app", true],
  ["registry.test/team", "registry.test/team2/app", false],
  ["registry.test", "registry.test:5000/app", false],
  ["registry.test", "registry.test.other.test/app", false],
] as const)("credentials for %s are sent for %s: %s", ([registry, name, isSent]) => {
  expect(credentialsFor(parseImage(name) as ImageReference, [{ registry, username: "u", password: "p" }])).toHaveLength(
    Number(isSent),
  );
});

test("a pod's DNS settings extend the cluster's and override its options", () => {
  const dns = { base: "cluster", servers: ["192.0.2.1", "192.0.2.2"], searches: ["x"], options: ["ndots:2"] } as const;
  expect(resolverOf({ ...pod, sandbox: { dns } }, { clusterServers: ["10.244.0.1", "10.244.1.1"], node })).toEqual({
    servers: ["10.244.0.1", "192.0.2.1", "192.0.2.2"],
    searches: ["shop.svc.cluster.local", "svc.cluster.local", "cluster.local", "lan", "x"],
    options: ["ndots:2"],
  });
});

test("without cluster DNS a pod gets the node's resolver", () => {
  expect(resolverOf(pod, { clusterServers: [], node })).toEqual(node);
});

test("a pod on the host's network gets the node's hosts file and its aliases", () => {
  const sandbox = { hostAliases: [{ ip: "192.0.2.9", hostnames: ["db"] }] };
  expect(hostsFile({ ...pod, hostNetwork: true, sandbox }, "", "# node")).toBe(
    "# Kubernetes-managed hosts file (host network).\n# node\n192.0.2.9\tdb\n",
  );
});

test("runAsNonRoot admits only a numeric user other than root", () => {
  const container = { security: { runAsNonRoot: true } };
  expect(() => configOf({ container })).toThrow("would run as root");
  expect(() => configOf({ container, user: { uid: 0 } }, { uid: { value: 7 } })).toThrow("would run as root");
  expect(() => configOf({ container }, { username: "app" })).toThrow('non-numeric user "app"');
  expect(() => configOf({ container }, { uid: { value: 7 } })).not.toThrow();
});

test("a group without a user keeps the image's user", () => {
  expect(configOf({ user: { gid: 5 } }, { username: "app" })).toMatchObject({
    linux: { securityContext: { runAsUsername: "app", runAsGroup: { value: 5 } } },
  });
});

test("a tiny CPU limit is raised to what the kernel accepts", () => {
  expect(configOf({ limits: { cpuMillis: 1 } })).toMatchObject({
    linux: { resources: { cpuQuota: 1000, cpuShares: 2 } },
  });
});

test("unsupported features and profiles outside their directory are refused", () => {
  expect(() => configOf({ container: { unsupported: ["user namespaces"] } })).toThrow(
    "user namespaces are not supported",
  );
  expect(() =>
    configOf({ container: { security: { seccompProfile: { type: "Localhost", localhostProfile: "../x" } } } }),
  ).toThrow("invalid security profile");
});

test("on cgroup v2 the OOM killer takes a container as a whole, and a runtime other than containerd mounts images itself", () => {
  const pulled = { id: "sha256:1", size: 0, uid: null, username: "", pinned: false };
  const imageMounts = [
    { volume: "v", image: "tools", pullPolicy: "Never", path: "/t", subPath: "bin", pulled } as const,
  ];
  const config = configOf({}, {}, { hasUnifiedMemory: true, imageMounts });
  expect(config).toMatchObject({ linux: { resources: { unified: { "memory.oom.group": "1" } } } });
  expect(config["mounts"]).toContainEqual({
    containerPath: "/t",
    readonly: true,
    image: { image: "sha256:1" },
    imageSubPath: "bin",
  });
  expect(JSON.stringify(configOf({}))).not.toContain("oom.group");
});

const ofCluster = ["shop.svc.cluster.local", "svc.cluster.local", "cluster.local"];

test.for([
  [{}, { searches: [...ofCluster, "lan"], options: ["ndots:1"] }],
  [{ options: ["ndots:3"] }, { options: ["ndots:3"] }],
  [{ searches: ["office"] }, { searches: [...ofCluster, "office"] }],
  [{ searches: ["."] }, { searches: ofCluster }],
  [
    { base: "node", searches: ["office"] },
    { servers: node.servers, searches: ["office"] },
  ],
  [
    { base: "none", servers: ["192.0.2.1"] },
    { servers: ["192.0.2.1"], searches: ["lan"] },
  ],
] as const)("as under Docker, the DNS settings %j give %j", ([given, expected]) => {
  const dns = { base: "cluster", servers: [], searches: [], options: [], isLikeDocker: true, ...given } as const;
  expect(resolverOf({ ...pod, sandbox: { dns } }, { clusterServers: ["10.244.0.1"], node })).toMatchObject(expected);
});

test.for([
  ["         0          0 4294967295\n", "0 2147483647", true],
  ["", "0 2147483647", true],
  ["         0     100000      65536\n", "0 2147483647", false],
  ["0 0 1000\n1000 101000 64536\n", "0 2147483647", false],
  ["         0     100000      65536\n", "0 1000", true],
] as const)("with the ids %j, the ping range %s is set: %s", ([uidMap, range, isSet]) => {
  const sysctls = { "net.ipv4.ping_group_range": range };
  const place = { owner: "o", attempt: 0, logDirectory: "", cgroupParent: "", dns: { clusterServers: [], node } };
  const { linux } = sandboxConfig(
    { ...pod, sandbox: { sysctls } },
    { ...place, isInUserNamespace: isUserNamespace(uidMap) },
  );
  expect(linux).toHaveProperty("sysctls", { "net.ipv4.ip_unprivileged_port_start": "0", ...(isSet && sysctls) });
});
