import { execFile, spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { CoreV1Api, CustomObjectsApi, KubeConfig, makeInformer } from "@kubernetes/client-node";
import { Authority, createAuthority, createRequest } from "@revoada/access/internal";
import { systemRandom } from "@revoada/fabric/node";
import { deadlineMs, until } from "@revoada/harness";
import { expect, onTestFinished, test } from "vitest";
import { Daemon, formedCluster, solo, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

const serving = ["--listen", "127.0.0.1:0", "--face", "kubernetes?listen=127.0.0.1:0"];
const namespace = "default";

function isMissing(program: string) {
  const missing = spawnSync(program, ["--help"]).error !== undefined;
  if (missing) console.warn(`skipping tests that need ${program}`);
  return missing;
}

async function kubeconfigOf(node: Daemon) {
  await untilReady(node);
  return node.ask((client) => client.kubeconfig());
}

async function soloWithKubectl() {
  const folder = workspace();
  const node = new Daemon(join(folder, "data"), ...solo, "--processes", "own-user", ...serving);
  const env = { ...process.env, HOME: folder, KUBECONFIG: join(folder, "kubeconfig") };
  writeFileSync(env.KUBECONFIG, await kubeconfigOf(node), { mode: 0o600 });
  const run = async (line: string) => {
    const [program, ...words] = line.split(" ");
    return (await promisify(execFile)(program!, words, { env, cwd: folder, timeout: deadlineMs })).stdout.trim();
  };
  const apply = (...items: object[]) => {
    writeFileSync(join(folder, "list.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    return run("kubectl apply -f list.json");
  };
  return { folder, run, apply };
}

function deployment(name: string, container: object) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, ...container }] } };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template },
  };
}

test("client-node informers see every write once and in order while the leader is killed", async () => {
  const folder = workspace();
  const nodes = await formedCluster(folder, 4, ...serving);
  const configs = nodes.map(() => new KubeConfig());
  for (const [index, node] of nodes.entries()) configs[index]!.loadFromString(await kubeconfigOf(node));
  const leader = await until("a leader", async () => {
    const roles = await Promise.all(nodes.map(async (node) => (await node.status()).consensus.role));
    return roles.includes("leader") ? roles.indexOf("leader") : undefined;
  });
  const survivor = configs[(leader + 1) % nodes.length]!;
  const seen = await Promise.all(
    configs.map(async (config) => {
      const names: string[] = [];
      const list = () => config.makeApiClient(CoreV1Api).listNamespacedConfigMap({ namespace, labelSelector: "test" });
      const informer = makeInformer(config, `/api/v1/namespaces/${namespace}/configmaps`, list, "test");
      informer.on("add", ({ metadata }) => names.push(metadata!.name!));
      // The informer on the leader moves to another server, as it would behind a load balancer.
      informer.on("error", () => {
        if (config.getCurrentCluster()!.server === survivor.getCurrentCluster()!.server) return;
        config.loadFromString(survivor.exportConfig());
        setTimeout(() => void informer.start(), 100);
      });
      onTestFinished(() => informer.stop());
      await informer.start();
      return names;
    }),
  );
  const api = survivor.makeApiClient(CoreV1Api);
  const written = Array.from({ length: 60 }, (_, index) => `c${1000 + index}`);
  for (const [index, name] of written.entries()) {
    if (index === 30) setTimeout(() => nodes[leader]!.signal("SIGKILL"), 5);
    const body = { metadata: { name, labels: { test: "yes" } } };
    await until(name, () =>
      api
        .createNamespacedConfigMap({ namespace, body })
        .catch((error: { code: number }) => error.code === 409 || undefined),
    );
  }
  await expect.poll(() => seen, { message: "lost write" }).toEqual(nodes.map(() => written));
  const shifts = () =>
    survivor
      .makeApiClient(CustomObjectsApi)
      .listClusterCustomObject({ group: "revoada.dev", version: "v1", plural: "roleshifts" });
  await expect.poll(async () => JSON.stringify(await shifts())).toContain('"verb":"evict"');
});

test.skipIf(isMissing("helm") || isMissing("kubectl"))(
  "helm installs, upgrades, rolls back and uninstalls a release with a hook",
  async () => {
    const { folder, run } = await soloWithKubectl();
    mkdirSync(join(folder, "chart/templates"), { recursive: true });
    const write = (path: string, content: object) =>
      writeFileSync(join(folder, "chart", path), JSON.stringify(content, undefined, 1));
    write("Chart.yaml", { apiVersion: "v2", name: "web", version: "1.0.0" });
    write("templates/secret.yaml", {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "web" },
      stringData: { WORD: "{{ .Values.word }}" },
    });
    write(
      "templates/web.yaml",
      deployment("web", {
        command: ["sh", "-c", "echo {{ .Values.word }} $WORD; exec sleep 600"],
        envFrom: [{ secretRef: { name: "web" } }],
      }),
    );
    write("templates/hook.yaml", {
      apiVersion: "batch/v1",
      kind: "Job",
      metadata: { name: "migrate", annotations: { "helm.sh/hook": "pre-install,pre-upgrade" } },
      spec: { template: { spec: { restartPolicy: "Never", containers: [{ name: "main", command: ["true"] }] } } },
    });
    const logs = () => run("kubectl logs deployment/web");
    await run("helm install web ./chart --set word=one --wait");
    await run("helm upgrade web ./chart --set word=two --wait");
    await expect.poll(logs).toBe("two two");
    await run("helm rollback web 1 --wait");
    await expect.poll(logs).toBe("one one");
    await run("helm uninstall web --wait");
    expect(await run("kubectl get deployments,secrets -o name")).toBe("");
  },
);

test.skipIf(isMissing("kubectl"))(
  "a webhook in a pod mutates a Deployment's pods, and an autoscaler scales them by memory",
  async () => {
    const { run, apply } = await soloWithKubectl();
    const authority = await Authority.open(await createAuthority("hooks", Date.now(), systemRandom()), systemRandom());
    const { privateKey: key, request } = await createRequest();
    const cert = await authority.signServer(request, ["hook.default.svc"], { nowMs: Date.now(), ttlMs: 3_600_000 });
    const patch = btoa(
      JSON.stringify([{ op: "add", path: "/spec/containers/0/env", value: [{ name: "INJECTED", value: "yes" }] }]),
    );
    const server = `require("https").createServer(${JSON.stringify({ key, cert })}, async (request, response) => {
    const { request: { uid } } = await require("stream/consumers").json(request);
    response.end(JSON.stringify({ response: { uid, allowed: true, patchType: "JSONPatch", patch: "${patch}" } }));
  }).listen(process.env.PORT, "127.0.0.1")`;
    const webhook = {
      name: "hook.example.com",
      sideEffects: "None",
      admissionReviewVersions: ["v1"],
      objectSelector: { matchLabels: { app: "web" } },
      rules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }],
      clientConfig: { service: { namespace, name: "hook" }, caBundle: btoa(authority.certificate) },
    };
    const metrics = [
      { type: "Resource", resource: { name: "memory", target: { type: "AverageValue", averageValue: "1Ki" } } },
    ];
    await apply(
      {
        apiVersion: "admissionregistration.k8s.io/v1",
        kind: "MutatingWebhookConfiguration",
        metadata: { name: "hook" },
        webhooks: [webhook],
      },
      deployment("hook", { command: [process.execPath, "--eval", server], ports: [{ containerPort: 8443 }] }),
      {
        apiVersion: "v1",
        kind: "Service",
        metadata: { name: "hook" },
        spec: { selector: { app: "hook" }, ports: [{ port: 443, targetPort: 8443 }] },
      },
      deployment("web", { command: ["sh", "-c", "echo $INJECTED; exec sleep 600"] }),
      {
        apiVersion: "autoscaling/v2",
        kind: "HorizontalPodAutoscaler",
        metadata: { name: "web" },
        spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" }, maxReplicas: 3, metrics },
      },
    );
    await run("kubectl wait deployment/web --for=jsonpath={.status.readyReplicas}=3 --timeout=80s");
    expect(await run("kubectl logs deployment/web")).toBe("yes");
    expect(await run("kubectl get hpa web")).toMatch(/memory: \d+\w*\/1Ki/);
    expect(await run("kubectl top pods --selector=app=hook")).toMatch(/hook-\S+ +\d+m +[1-9]\d*Mi/);
  },
);

test.skipIf(isMissing("kubectl"))("a pod calls the API with its token, which ends with the pod", async () => {
  const { run, apply } = await soloWithKubectl();
  const server = await run("kubectl config view -o jsonpath={.clusters[0].cluster.server}");
  const script = `cd /var/run/secrets/kubernetes.io/serviceaccount; cat token; echo
    kubectl --server ${server} --certificate-authority ca.crt --token "\`cat token\`" --cache-dir= auth whoami`;
  const containers = [
    { name: "main", command: ["sh", "-c", script], env: [{ name: "PATH", value: process.env["PATH"] }] },
  ];
  const spec = { automountServiceAccountToken: true, restartPolicy: "Never", containers };
  await apply({ apiVersion: "v1", kind: "Pod", metadata: { name: "client" }, spec });
  await expect.poll(() => run("kubectl logs client")).toContain("system:serviceaccount:default:default");
  const [token] = (await run("kubectl logs client")).split("\n");
  await run("kubectl delete pod client");
  await expect(run(`kubectl --token ${token} auth whoami`)).rejects.toThrow("Unauthorized");
});
