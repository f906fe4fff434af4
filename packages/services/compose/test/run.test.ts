import { translate } from "@revoada/compose";
import type { ClusterClient } from "@revoada/compose/deploy";
import { type Container, controllerOf, healthTimingsAnnotation } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { apiOf } from "../src/deploy/api/project-api.ts";
import { isWorkload, type Workload } from "../src/deploy/cluster/workloads.ts";
import { startVolumePod } from "../src/deploy/commands/cp/volume-pod.ts";
import { execInService } from "../src/deploy/commands/exec.ts";
import { oneOffObjects } from "../src/deploy/commands/run/one-off-pod.ts";
import type { RunOptions } from "../src/deploy/commands/run/options.ts";
import { recordName } from "../src/names.ts";
import { callerWith } from "./callers.ts";

function translated(service: object) {
  const config = { image: "app", networks: { default: null }, ...service };
  const { objects } = translate({ directory: "/shop", config: { name: "shop", services: { web: config } } });
  const workload = objects.find(isWorkload) as Workload;
  return { workload, container: workload.spec.template.spec.containers[0] as Container, config, objects };
}

const runOf = (service: object, options: Partial<RunOptions> = {}) =>
  oneOffObjects(translated(service), "job", { service: "web", ...options });

test.each<[object, Partial<RunOptions>, string[] | undefined, string[] | undefined]>([
  [{ entrypoint: ["init"], command: ["serve"] }, {}, ["init"], ["serve"]],
  [{ command: ["serve"] }, { command: ["$HOME"] }, undefined, ["$$HOME"]],
  [{ command: ["serve"] }, { entrypoint: ["sh"] }, ["sh"], undefined],
  [{ entrypoint: ["init"] }, { entrypoint: [], command: ["ls"] }, ["ls"], undefined],
  [{ entrypoint: [], command: ["serve"] }, { command: ["ls"] }, ["ls"], undefined],
])("the service %j with %j runs what Docker would", (service, options, command, args) => {
  const [container] = runOf(service, options).pod.spec.containers;
  expect([container?.command, container?.args]).toEqual([command, args]);
});

test("a container of run has the service's networks and policy, but not its name, nor its Secrets or anonymous volumes", () => {
  const volumes = [{ type: "volume", target: "/var/lib/db" }];
  const { pod, others } = runOf({ environment: { A: "1" }, volumes, user: "5:6" }, { user: "root" });
  const [container] = pod.spec.containers;
  expect(Object.keys(pod.metadata.labels ?? {})).toEqual([
    "compose.revoada.dev/service",
    "network.compose.revoada.dev/default",
  ]);
  expect(pod.spec.hostname).toBeUndefined();
  expect(others.map(({ kind }) => kind).toSorted()).toEqual(["NetworkPolicy", "Secret"]);
  expect(container?.envFrom).toEqual([
    { secretRef: { name: others.find(({ kind }) => kind === "Secret")?.metadata.name } },
  ]);
  expect(pod.spec.volumes).toContainEqual({ name: container?.volumeMounts?.[0]?.name, emptyDir: {} });
  expect(pod.metadata.annotations?.["revoada.dev/docker-options"]).not.toContain("anonymousVolumes");
  expect(container?.securityContext).toEqual({});
});

test("a container of run has no health timings, which may name the other containers of the service's pod", () => {
  const service = { healthcheck: { test: ["CMD", "ok"], interval: "5s" } };
  expect(translated(service).workload.spec.template.metadata?.annotations).toHaveProperty([healthTimingsAnnotation]);
  expect(runOf(service).pod.metadata.annotations).not.toHaveProperty([healthTimingsAnnotation]);
});

test("no object of a run but its pod has the plain name, which a Secret of the user may have", () => {
  const { pod, others } = runOf({ environment: { A: "1" } }, { variables: { B: "2" } });
  const names = others.map(({ metadata }) => metadata.name);
  expect(names).not.toContain("job");
  expect(names).toContain(pod.spec.containers[0]?.env?.[0]?.valueFrom?.secretKeyRef?.name);
});

/** A cluster with one pod of `web`, whose node answers each command with `exit`. */
function clusterWith(exit: object) {
  const { workload } = translated({});
  const ownerReferences = [{ kind: "ReplicaSet", controller: true }];
  const pod = {
    metadata: { name: "web-1", labels: workload.metadata.labels, ownerReferences },
    spec: { ...workload.spec.template.spec, nodeName: "attic" },
    status: { containerStatuses: [{ name: "web", state: { running: {} } }] },
  };
  const lists: Record<string, object[]> = { deployments: [workload], pods: [pod] };
  const commands: (readonly string[] | undefined)[] = [];
  const stream = {
    async *receive() {
      yield { channel: "exit", bytes: Buffer.from(JSON.stringify(exit)) };
    },
    [Symbol.dispose]: () => undefined,
  };
  const client = {
    call: async (path: string) => ({ items: lists[path.split("/").at(-1) ?? ""] ?? [] }),
    exec: async (_path: string, { command }: { command: string[] }) => commands.push(command) && stream,
  } as unknown as ClusterClient;
  return { target: { client, name: "shop", caller: callerWith() }, commands };
}

test("exec leaves the user and the detaching to the node, in a single command", async () => {
  const { target, commands } = clusterWith({ code: 0 });
  await execInService(target, { service: "web", command: ["id"], user: "git", detaches: true });
  expect(commands).toEqual([["/.revoada/exec", '{"user":"git","detach":true}', "id"]]);
});

test("exec takes a relative directory, as it did in release 0.5.0", async () => {
  const { target, commands } = clusterWith({ code: 0 });
  await execInService(target, { service: "web", command: ["ls"], user: "git", directory: "logs" });
  expect(commands.at(-1)?.join(" ")).toMatch(/^\/.revoada\/exec {"user":"git"} sh -c cd .* logs ls$/);
});

test("the project's record controls a helper, which so cannot hold up a failover", async () => {
  const status = { containerStatuses: [{ name: "copy", state: { running: {} } }] };
  const call = async () => ({ metadata: { uid: "record" }, spec: {}, status });
  const { target } = clusterWith({ code: 0 });
  const api = apiOf({ ...target, client: { ...target.client, call } as ClusterClient });
  const pod = await startVolumePod(api, translated({}), []);
  expect(controllerOf(pod)).toMatchObject({ kind: "ConfigMap", name: recordName, uid: "record" });
});
