import type { KubernetesObject, PodSpec } from "@revoada/workload/objects";

/** Answers with the pid of its supervisor. */
const webServer = `require("node:http").createServer((_, response) => response.end(String(process.ppid))).listen(process.env.PORT)`;

/** Appends the time and its fencing token every 5 ms. */
const writer = `
const { FILE, MODE, REVOADA_FENCING_TOKEN } = process.env;
if (MODE !== "plain") process.on("SIGTERM", () => {});
if (MODE === "setsid") {
  const options = { detached: true, stdio: "ignore", env: { ...process.env, MODE: "ignore-term" } };
  require("node:child_process").spawn(process.execPath, process.execArgv, options);
} else {
  setInterval(() => require("node:fs").appendFileSync(FILE, process.hrtime.bigint() + " " + REVOADA_FENCING_TOKEN + "\\n"), 5);
}`;

const writerModes = ["plain", "ignore-term", "setsid"];

/** A Deployment or StatefulSet whose pods carry the label `app`. */
export function workload(kind: string, name: string, spec: PodSpec, replicas = 1): KubernetesObject {
  const labels = { app: name };
  const template = { metadata: { labels }, spec };
  const fields = { spec: { replicas, selector: { matchLabels: labels }, template } };
  return { apiVersion: "apps/v1", kind, metadata: { name, namespace: "default" }, ...fields };
}

/** A web server and a singleton writer that both prefer `node`, and an idle singleton on `bystander`, which the fault must not affect. */
export function roundManifests(
  round: number,
  node: string,
  bystander: string,
  file: string,
): readonly KubernetesObject[] {
  const preference = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }] } as const;
  const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } };
  const shared = { affinity, terminationGracePeriodSeconds: 1 };
  const resources = { requests: { cpu: "500m" } };
  const web = {
    resources,
    name: "web",
    command: [process.execPath, "-e", webServer],
    ports: [{ containerPort: 8080 }],
    readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 },
  };
  const env = [
    { name: "FILE", value: file },
    { name: "MODE", value: writerModes[round % writerModes.length] ?? "plain" },
  ];
  const singleton = { name: "writer", command: [process.execPath, "-e", writer], env, resources };
  return [
    workload("Deployment", `web-${round}`, { ...shared, containers: [web] }),
    workload("StatefulSet", `writer-${round}`, { ...shared, containers: [singleton] }),
    workload("StatefulSet", `bystander-${round}`, {
      nodeName: bystander,
      containers: [{ name: "idle", command: ["sleep", "600"] }],
    }),
  ];
}
