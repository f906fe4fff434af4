/** Tries every cell of the table in SECURITY.md with ordinary clients. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathOf } from "@revoada/harness";
import { whyNoContainers } from "@revoada/harness/machines";
import { describe, expect, test, vi } from "vitest";
import { CallersCluster, master } from "./callers-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

vi.setConfig({ maxConcurrency: 3 });

const [header = [], , ...rows] = (
  /^\| listener \|.*?\n\n/ms.exec(readFileSync(join(import.meta.dirname, "../../../../SECURITY.md"), "utf8"))?.[0] ?? ""
)
  .trim()
  .split("\n")
  .map((line) =>
    line
      .split("|")
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );

const http = "curl --silent --show-error --fail --insecure --max-time 20";
const job = (namespace: string) =>
  JSON.stringify({
    Job: {
      ID: "job",
      Namespace: namespace,
      Type: "batch",
      Periodic: { Enabled: true, SpecType: "cron", Spec: "@yearly" },
      TaskGroups: [{ Name: "group", Tasks: [{ Name: "task", Driver: "raw_exec", Config: { command: "/bin/true" } }] }],
    },
  });
const nomad = (path: string, body: string) =>
  `${http} -H "X-Nomad-Token: $NOMAD_TOKEN" https://${master}:4646/v1/${path} -d '${body}'`;
const etcd = (path: string) =>
  `${http} -H "Authorization: $KUBE_TOKEN" https://${master}:2379/v3/${path} -d '{"key":"YQ=="}'`;
const registry = (url: string) => ({
  pull: `${http} \${REGISTRY_TOKEN:+-u me:$REGISTRY_TOKEN} ${url}/v2/_catalog`,
  push: `${http} \${REGISTRY_TOKEN:+-u me:$REGISTRY_TOKEN} -X POST ${url}/v2/app/blobs/uploads/`,
});
const pageLogin = `${http} -X POST -H "Authorization: Bearer $KUBE_TOKEN" https://${master}:7480/api/session`;
const connect = (socket: string) =>
  `perl -MIO::Socket::UNIX -e 'IO::Socket::UNIX->new(Peer => shift) or die "$!"' ${socket}`;

/** A shell command for each action, and what a refusal says. Each master's file is below `/run/master`, which only its machine has. */
const listeners: Record<string, { readonly refusal: RegExp; readonly actions: Record<string, string> }> = {
  "Kubernetes API": {
    refusal: /forbidden|unauthorized|must be logged in|provide credentials/i,
    actions: {
      "read health and version": `${http} https://${master}:6443/readyz https://${master}:6443/version`,
      "read Secrets of the namespace": "kube get --raw /api/v1/namespaces/default/secrets",
      "create pods in the namespace": "kube run pod --image none --dry-run=server",
      "create pods that Pod Security forbids": "kube run pod --image none --dry-run=server --privileged -n strict",
      "read Secrets of other namespaces": "kube get --raw /api/v1/namespaces/other/secrets",
      "run commands in the pod of a unit": "kube exec $UNIT_POD -- true",
      "bind cluster roles": "kube create clusterrolebinding all --clusterrole view --user anna --dry-run=server",
    },
  },
  "Nomad API": {
    refusal: /error: 403/,
    actions: {
      "read the leader's address": `${http} https://${master}:4646/v1/status/leader`,
      "run jobs in the namespace": nomad("jobs", job("team")),
      "run jobs in other namespaces": nomad("jobs", job("other")),
      "create tokens": nomad("acl/token", '{"Type":"management"}'),
    },
  },
  "etcd API": {
    refusal: /error: 40[013]/,
    actions: {
      "read health, version and members": `${http} https://${master}:2379/health https://${master}:2379/version && ${etcd("cluster/member/list")}`,
      "read keys": etcd("kv/range"),
      "write keys": etcd("kv/put"),
    },
  },
  "registry on loopback": { refusal: /error: 401|Failed to connect/, actions: registry("http://$LOOPBACK:5000") },
  "registry on another address": { refusal: /error: 401/, actions: registry("https://$STANDBY:5001") },
  "admin address on loopback": {
    refusal: /Failed to connect/,
    actions: { "read metrics and health": `${http} http://$LOOPBACK:7401/metrics http://$LOOPBACK:7401/healthz` },
  },
  "metrics port": {
    refusal: /error: 40[13]/,
    actions: {
      "read metrics of the node and its pods": `${http} -H "Authorization: Bearer $KUBE_TOKEN" https://${master}:10250/metrics/cadvisor`,
    },
  },
  "supervisor API on TCP": {
    refusal: /requires authentication|Unauthorized/,
    actions: {
      "control programs": `supervisorctl -s http://${master}:9001 -u admin -p "$SUPERVISOR_PASSWORD" stop all`,
    },
  },
  "supervisor API's socket": {
    refusal: /Permission denied|no such file/i,
    actions: { "control programs": "supervisorctl -s unix:///run/supervisor.sock stop all" },
  },
  page: {
    refusal: /error: 401|"maySeeMachines":false/,
    actions: {
      "log in": pageLogin,
      "see machines, or programs of other namespaces": `
        view=$(${http} -N -H "Authorization: Bearer $(${pageLogin})" https://${master}:7480/api/cluster | head -n 1)
        echo "$view"; echo "$view" | grep -q -e '"zone"' -e pods/caller`,
    },
  },
  "D-Bus socket": {
    refusal: /Permission denied|No such file/,
    actions: {
      "control units":
        "busctl --address unix:path=/run/node/faces/systemd/bus call org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager ResetFailed",
    },
  },
  "process supervisor's socket": {
    refusal: /Permission denied|No such file/,
    actions: { "start processes": connect("/run/node/pods/processes/supervisor.sock") },
  },
  "control socket": {
    refusal: /Permission denied|No such file/,
    actions: { "act as the node": connect("/run/node/control.sock") },
  },
  "peer port": {
    refusal: /use a master|TRANSPORT_NOT_ADMITTED/,
    actions: {
      "list nodes": "revoada get nodes",
      "read Secrets that no pod of the node uses": "revoada get secret password -n other -o yaml",
      "write resources": `echo '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"new"}}' | revoada apply -f -`,
      "run commands in pods of other nodes": "revoada exec caller -n pods -- true",
      "save a snapshot": "revoada snapshot save /run/snapshot",
      "issue tokens": "revoada credential create --user anna",
      "issue client certificates": "revoada credential create --user anna --certificate /run/anna",
    },
  },
};

test("the table has the rows that are tried here, and yes or no in each cell", () => {
  const tried = Object.entries(listeners).flatMap(([name, { actions }]) =>
    Object.keys(actions).map((action) => [name, action]),
  );
  expect(rows.map((row) => row.slice(0, 2))).toEqual(tried);
  expect(new Set(rows.flatMap((row) => row.slice(2)))).toEqual(new Set(["yes", "no"]));
});

const hasClients = ["kubectl", "curl", "supervisorctl", "busctl"].every((name) => pathOf(name) !== "");

describe.skipIf(whyNoContainers() !== undefined || !hasClients)("on a running cluster", () => {
  let cluster: CallersCluster;
  sharesCluster({
    start: async () => {
      cluster = new CallersCluster();
      await cluster.start();
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  const cells = rows.flatMap(([listener = "", action = "", ...answers]) =>
    answers.map((answer, column) => ({ listener, action, caller: header[column + 2] ?? "", answer })),
  );
  test.concurrent.for(cells)("$listener, $action, $caller: $answer", async ({ listener, action, caller, answer }) => {
    const { refusal, actions } = listeners[listener] as (typeof listeners)[string];
    const isStranger = listener === "peer port" && caller !== "worker" && caller !== "master";
    // A key that is not admitted gets no connection, whatever it would ask.
    const { isDone, output } = await (isStranger
      ? cluster.listAsPeer(caller)
      : cluster.as(caller, actions[action] ?? ""));
    expect({ isDone, output }).toEqual(
      answer === "yes" ? { isDone: true, output } : { isDone: false, output: expect.stringMatching(refusal) },
    );
  });

  test("the client that stands for callers without a node is served with a member's key", async () => {
    expect(await cluster.listAsPeer("worker")).toEqual({ isDone: true, output: expect.stringContaining("master") });
  });
});
