import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import { whyNoWireGuard } from "@revoada/pod-network";
import type { Event, Node, PersistentVolume, Service } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { addresses, ContainerCluster, type NodeName, routerAddress } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = whyNoContainers() ?? (await whyNoWireGuard(addresses.a));
if (obstacle !== undefined) process.stderr.write(`SKIPPED: a cluster with containers ${obstacle}\n`);

/** Exits at once on SIGTERM and has no preStop hook. `/cgi-bin/peer` returns the client's address. */
const server = `mkdir -p /tmp/cgi-bin; cd /tmp; hostname >index.html; head -c 300000 /dev/zero >large
  printf '#!/bin/sh\\necho; echo $REMOTE_ADDR' >cgi-bin/peer; chmod +x cgi-bin/peer
  trap exit TERM; httpd -f -p 0.0.0.0:8080 & wait`;
/** Logs the machine's uptime at the start of each request, and its outcome. */
const visitor = `trap exit TERM; while sleep 0.05; do read -r now _ </proc/uptime
  echo $now $(timeout 2 wget -qO- http://web 2>&1 || echo failed); done`;

const metadata = (name: string, labels = {}) => ({ name, namespace: "default", labels: { app: name, ...labels } });
const container = (script: string, more = {}) => ({
  name: "main",
  image: testImage,
  command: ["sh", "-c", script],
  ...more,
});
const pod = (name: string, node: NodeName, spec: object) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: metadata(name),
  spec: { nodeSelector: { "kubernetes.io/hostname": node }, ...spec },
});
const service = (name: string, spec = {}) => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: metadata(name),
  spec: { selector: { app: "web" }, ports: [{ name: "http", port: 80, targetPort: 8080 }], ...spec },
});
const readinessProbe = { httpGet: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 };
const web = (version: string) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: metadata("web"),
  spec: {
    replicas: 3,
    selector: { matchLabels: { app: "web" } },
    template: {
      metadata: { labels: { app: "web", version } },
      spec: { containers: [container(server, { readinessProbe })] },
    },
  },
});

const api = ["--face", "kubernetes?listen=0.0.0.0:6443"];
const leftovers = /revoada[0 .]|revoada-wg|veth|table|10\.244|containerd|netns/;
const distinctLines = (text: string) => [...new Set(text.trim().split("\n"))].toSorted();
const namesOf = (pods: readonly Pod[]) => pods.map((one) => one.metadata.name).toSorted();

describe.skipIf(obstacle !== undefined)("three nodes with containerd", () => {
  let cluster: ContainerCluster;
  let pods: Pod[];
  const fromOutside = async (url: string) =>
    (await cluster.router.run("timeout", "3", "busybox", "wget", "-qO-", url)).trim();
  const spread = async (url: string) =>
    distinctLines(await cluster.exec("solo", `for i in $(seq 60); do wget -qO- ${url}; done`));
  const uptime = async () => Number.parseFloat(await cluster.router.run("cat", "/proc/uptime"));
  const visitsSince = async (seconds: number) =>
    (await cluster.logs("visitor")).split("\n").filter((line) => Number.parseFloat(line) >= seconds);
  const failuresSince = (seconds: number) =>
    eventually(async () => {
      const visits = await visitsSince(seconds);
      expect(visits.length).toBeGreaterThan(30);
      return visits.filter((line) => line.endsWith("failed"));
    });

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster({ worker: "c" });
      await cluster.start(...api);
      await cluster.apply(web("1"), service("web"));
      pods = await cluster.readyPods("web", 3);
      await cluster.apply(
        pod("solo", "a", {
          containers: [container(server, { readinessProbe, ports: [{ containerPort: 8080, hostPort: 8081 }] })],
        }),
      );
      await cluster.readyPods("solo", 1);
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("status names the runtime that was found by its socket", async () => {
    expect(await cluster.revoada("b", "status")).toMatch(/cri \(containerd .*services \(nftables, pods in 10\.244\./);
  });

  test("pods reach each other without NAT, and by default through WireGuard", async () => {
    const [solo] = await cluster.readyPods("solo", 1);
    expect(new Set(pods.map(({ spec }) => spec.nodeName)).size).toBe(3);
    for (const { spec, status } of pods) {
      const script = `wget -qO- ${status?.podIP}:8080/cgi-bin/peer; wget -qO- ${status?.podIP}:8080/large | wc -c`;
      expect(await cluster.exec("solo", script)).toBe(`${solo?.status?.podIP}\n300000\n`);
      const link = spec.nodeName === "a" ? "revoada0" : "revoada-wg";
      expect(await cluster.a.run("ip", "route", "get", `${status?.podIP}`)).toContain(`dev ${link}`);
    }
  });

  test("requests by name reach the pods on all nodes, also through an alias", async () => {
    await cluster.apply(service("alias", { type: "ExternalName", externalName: "web.default.svc.cluster.local" }));
    expect(await spread("web")).toEqual(namesOf(pods));
    await eventually(() => cluster.exec("solo", "timeout 3 wget -qO- alias.default"));
    expect(await spread("alias.default")).toEqual(namesOf(pods));
    expect(await spread("$WEB_SERVICE_HOST")).toEqual(namesOf(pods));
  });

  test("a container has its service account and reaches the API's Service", async () => {
    const script =
      "timeout 3 nc $KUBERNETES_SERVICE_HOST 443 -e true && ls /var/run/secrets/kubernetes.io/serviceaccount";
    expect(await eventually(() => cluster.exec("solo", script))).toBe("ca.crt\nnamespace\ntoken\n");
  });

  test("a headless Service resolves to its pods", async () => {
    await cluster.apply(service("all", { clusterIP: "None" }));
    const answer = await eventually(() => cluster.exec("solo", "nslookup -type=a all.default.svc.cluster.local"));
    for (const { status } of pods) expect(answer).toContain(status?.podIP);
  });

  test("session affinity keeps a client on one pod", async () => {
    await cluster.apply(service("sticky", { sessionAffinity: "ClientIP" }));
    await eventually(() => cluster.exec("solo", "timeout 3 wget -qO- sticky"));
    expect(await spread("sticky")).toHaveLength(1);
  });

  test("the first connection after a new Service's name resolves does not hang", async () => {
    const script =
      "until nslookup -type=a fresh.default.svc.cluster.local >/dev/null 2>&1; do :; done; timeout 10 wget -qO- fresh 2>&1; true";
    const [answer] = await Promise.all([cluster.exec("solo", script), cluster.apply(service("fresh"))]);
    expect(answer).toMatch(/web-|refused/);
  });

  test("a Service without endpoints refuses connections", async () => {
    await cluster.apply(service("empty", { selector: { app: "none" } }));
    await eventually(() => expect(cluster.exec("solo", "timeout 3 wget -qO- empty")).rejects.toThrow(/refused/));
  });

  test("node ports, load balancers and host ports answer from outside, and a pod reaches itself", async () => {
    const ports = [{ port: 80, targetPort: 8080, nodePort: 30_080 }];
    await cluster.apply(service("solo", { type: "LoadBalancer", selector: { app: "solo" }, ports }));
    for (const address of Object.values(addresses))
      for (const port of [80, 30_080]) expect(await eventually(() => fromOutside(`${address}:${port}`))).toBe("solo");
    expect(await fromOutside(`${addresses.a}:8081`)).toBe("solo");
    expect(await cluster.a.run("busybox", "wget", "-qO-", "127.0.0.1:8081")).toBe("solo\n");
    expect(await cluster.exec("solo", "wget -qO- solo.default")).toBe("solo\n");
    const stored = (await cluster.list<Service>("Service")).find((one) => one.metadata.name === "solo");
    expect(await cluster.c.run("busybox", "wget", "-qO-", `${stored?.spec?.clusterIP}`)).toBe("solo\n");
  });

  test("a load balancer on the port of the API stays pending, and its external IP is not forwarded", async () => {
    const ports = [{ port: 6443, targetPort: 8080 }];
    const spec = { type: "LoadBalancer", selector: { app: "solo" }, externalIPs: [addresses.a], ports };
    await cluster.apply(service("taker", spec));
    expect(await eventually(() => cluster.exec("solo", "timeout 3 wget -qO- taker:6443"))).toBe("solo\n");
    await eventually(async () => {
      const stored = (await cluster.list<Service>("Service")).find((one) => one.metadata.name === "taker");
      expect(stored?.status?.loadBalancer).toEqual({ ingress: [] });
      expect(stored?.status?.conditions?.[0]?.message).toContain("port 6443/TCP is used by a program on node");
    });
    await expect(fromOutside(`${addresses.a}:6443`)).rejects.toThrow("wget");
  });

  test("a worker reports the ports of its host's programs", async () => {
    await cluster.c.startService("listener", ["busybox", "httpd", "-f", "-p", "8099"]);
    await cluster.apply(
      service("second", { type: "LoadBalancer", selector: { app: "solo" }, ports: [{ port: 8099 }] }),
    );
    await eventually(async () => {
      const stored = (await cluster.list<Service>("Service")).find((one) => one.metadata.name === "second");
      expect(JSON.stringify(stored?.status)).toContain("port 8099/TCP is used by a program on node c");
    });
    await cluster.c.signalService("listener", "TERM");
    await cluster.delete("Service", "second");
  });

  test("the traffic policy Local keeps the client's address and uses no other node", async () => {
    const ports = [{ port: 80, targetPort: 8080, nodePort: 30_081 }];
    await cluster.apply(
      service("local", { type: "NodePort", externalTrafficPolicy: "Local", selector: { app: "solo" }, ports }),
    );
    expect(await eventually(() => fromOutside(`${addresses.a}:30081/cgi-bin/peer`))).toBe(routerAddress);
    await expect(fromOutside(`${addresses.b}:30081`)).rejects.toThrow(/refused/);
  });

  test("a pod reaches the outside under its node's address", async () => {
    await cluster.router.startService("httpd", ["busybox", "sh", "-c", server.replaceAll("/tmp", "/run")]);
    expect(await eventually(() => cluster.exec("solo", `wget -qO- ${routerAddress}:8080/cgi-bin/peer`))).toBe(
      `${addresses.a}\n`,
    );
  });

  test("a claim's data outlives its pod and is deleted with the claim", async () => {
    const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: metadata("data"), spec: {} };
    const spec = {
      containers: [
        container("hostname >>/data/log; trap exit TERM; sleep 3600 & wait", {
          volumeMounts: [{ name: "data", mountPath: "/data" }],
        }),
      ],
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
    };
    for (const [name, log] of [
      ["first", "first\n"],
      ["second", "first\nsecond\n"],
    ] as const) {
      await cluster.apply(claim, pod(name, "c", spec));
      await cluster.readyPods(name, 1);
      expect(await cluster.exec(name, "cat /data/log", "c"), "lost write").toBe(log);
      await cluster.delete("Pod", name);
    }
    const path = (await cluster.list<PersistentVolume>("PersistentVolume"))[0]?.spec?.local?.path ?? "";
    expect(existsSync(path)).toBe(true);
    await cluster.delete("PersistentVolumeClaim", "data");
    await eventually(async () => expect(await cluster.list("PersistentVolume")).toEqual([]));
    expect(existsSync(path)).toBe(false);
  });

  test("a container with exec probes stays ready while containerd is down, and restarts once they fail", async () => {
    const probe = { exec: { command: ["test", "!", "-e", "$(FLAG)"] }, periodSeconds: 1, timeoutSeconds: 10 };
    const probed = { livenessProbe: probe, readinessProbe: probe, env: [{ name: "FLAG", value: "/tmp/sick" }] };
    await cluster.apply(pod("probed", "b", { containers: [container(server, probed)] }));
    const [before] = await cluster.readyPods("probed", 1);
    await cluster.b.signalService("containerd", "KILL");
    await eventually(async () => {
      const errors = (await cluster.list<Event>("Event")).filter(({ message }) => message?.includes("probe errored"));
      // An event repeats after ten seconds, which is well past the failure threshold.
      expect(errors.some(({ count = 1 }) => count > 1)).toBe(true);
    });
    await cluster.b.startContainerd();
    expect((await cluster.readyPods("probed", 1))[0]?.status).toEqual(before?.status);
    await eventually(() => cluster.exec("probed", "touch $FLAG", "b"));
    await cluster.readyPods("probed", 1, ({ status }) => status?.containerStatuses?.[0]?.restartCount === 1);
    await cluster.delete("Pod", "probed");
  });

  test("files in a new subPath belong to the fsGroup, and a failed container reports its log", async () => {
    const main = container("touch /data/file; stat -c %u:%g /data/file; exit 1", {
      volumeMounts: [{ name: "data", mountPath: "/data", subPath: "a/b" }],
      terminationMessagePolicy: "FallbackToLogsOnError",
    });
    const spec = { restartPolicy: "Never", securityContext: { runAsUser: 1000, fsGroup: 2000 }, containers: [main] };
    await cluster.apply(pod("failing", "b", { ...spec, volumes: [{ name: "data", emptyDir: {} }] }));
    await eventually(async () => {
      const found = (await cluster.list<Pod>("Pod")).find((one) => one.metadata.name === "failing");
      expect(found?.status?.containerStatuses?.[0]?.state?.terminated?.message).toBe("1000:2000\n");
    });
    await cluster.delete("Pod", "failing");
  });

  test("no request fails during a rolling update", async () => {
    await cluster.apply(pod("visitor", "a", { containers: [container(visitor)] }));
    await cluster.readyPods("visitor", 1);
    await cluster.apply(web("2"), service("web"));
    pods = await cluster.readyPods("web", 3, (one) => one.metadata.labels?.["version"] === "2");
    expect(await failuresSince(0)).toEqual([]);
  });

  test("no request fails while the client's daemon restarts", async () => {
    const since = await uptime();
    await cluster.down("a");
    await cluster.up("a", ...api);
    await cluster.ready("a");
    expect(await failuresSince(since)).toEqual([]);
    expect(namesOf(await cluster.readyPods("web", 3))).toEqual(namesOf(pods));
  });

  test("requests stop going to a killed machine, and its pods restart when it boots", async ({ annotate }) => {
    const victim = "c";
    await cluster.apply(pod("pinned", victim, { containers: [container(server, { readinessProbe })] }));
    await cluster.readyPods("pinned", 1);
    const lost = pods.filter(({ spec }) => spec.nodeName === victim).map(({ status }) => `${status?.podIP}:8080`);
    const routed = async () => {
      const rules = await cluster.a.run("nft", "list", "ruleset");
      return lost.filter((endpoint) => rules.includes(endpoint));
    };
    expect(await routed()).toEqual(lost);
    const since = await uptime();
    // Unplugged first, so that no peer learns of it from a reset connection.
    await cluster[victim].run("ip", "link", "set", "eth0", "down");
    await cluster[victim].powerOff();
    // A failure detector waits longer after a stall of its own machine, so no fixed time holds here.
    await eventually(async () => expect(await routed()).toEqual([]));
    expect(await failuresSince(await uptime())).toEqual([]);
    await annotate(
      `seconds to each failed request: ${(await failuresSince(since)).map((line) => (Number.parseFloat(line) - since).toFixed(1)).join(", ")}`,
    );
    await cluster.readyPods("web", 3, ({ spec }) => spec.nodeName !== victim);
    await cluster.boot(victim);
    await cluster.up(victim);
    const [pinned] = await cluster.readyPods(
      "pinned",
      1,
      ({ status }) => status?.containerStatuses?.[0]?.restartCount === 1,
    );
    expect(await eventually(() => cluster.exec("solo", `timeout 3 wget -qO- ${pinned?.status?.podIP}:8080`))).toBe(
      "pinned\n",
    );
    expect(pinned?.status?.containerStatuses?.[0]?.lastState?.terminated?.reason).toMatch(
      /^(ContainerStatus)?Unknown$/,
    );
  });

  test("nothing is created twice after the daemon and containerd crash", async () => {
    await cluster.delete("Pod", "visitor");
    await cluster.delete("Deployment", "web", "apps");
    await eventually(async () => expect(readdirSync(join(cluster.a.runtimeDirectory, "pods"))).toHaveLength(1));
    // Pods on other nodes stay in the rules while they drain.
    const before = await eventually(async () => {
      const footprint = await cluster.footprint("a");
      expect(new Set(footprint.join("\n").match(/dnat to \S+:8080/g)).size).toBe(1);
      return footprint;
    });
    for (const name of ["revoada", "containerd"]) await cluster.a.signalService(name, "KILL");
    await cluster.up("a", ...api);
    await cluster.a.startContainerd();
    await cluster.ready("a");
    await cluster.readyPods("solo", 1, ({ status }) => status?.containerStatuses?.[0]?.restartCount === 0);
    await eventually(async () => expect(await cluster.footprint("a")).toEqual(before));
  });

  test("rules and routes that somebody deleted come back", async () => {
    await cluster.b.run("sh", "-c", "nft flush ruleset; ip route flush root 10.244.0.0/16 dev eth0");
    expect(await eventually(() => fromOutside(`${addresses.b}:30080`))).toBe("solo");
  });

  test("a node without a runtime proxies node ports to containers", async () => {
    const token = await cluster.ask("a", (node) => node.createToken({ role: "worker" }));
    await cluster.up("router", "--join", token, "--processes", "on");
    expect(await eventually(() => fromOutside(`${routerAddress}:30080`))).toBe("solo");
    expect(await cluster.router.run("nft", "list", "ruleset")).toBe("");
  });

  test("a node that leaves removes what it created and returns its range", async () => {
    await cluster.apply(pod("last", "c", { containers: [container(server)] }));
    await cluster.readyPods("last", 1);
    const range = (await cluster.list<Node>("Node")).find((node) => node.metadata.name === "c")?.spec?.podCIDR;
    await cluster.revoada("c", "leave", "--yes");
    await eventually(async () => {
      expect((await cluster.footprint("c")).join("\n")).not.toMatch(leftovers);
      expect(readdirSync(join(cluster.c.dataDirectory, "pods"))).toEqual(["volumes"]);
      expect((await cluster.list<Node>("Node")).map(({ spec }) => spec?.podCIDR)).not.toContain(range);
      expect((await cluster.footprint("a")).join("\n")).not.toContain(range);
    });
  });

  test("switching containers off removes them and the pod network", async () => {
    await cluster.down("a");
    await cluster.up("a", "--containers", "off");
    await eventually(async () => expect((await cluster.footprint("a")).join("\n")).not.toMatch(leftovers));
  });

  test.for([
    ["listens on loopback only", ["--listen", "127.0.0.1:7400"]],
    ["has no container runtime", ["--containers", "off"]],
  ] as const)("a node that %s changes nothing on its machine", async ([, flags]) => {
    await cluster.c[Symbol.asyncDispose]();
    rmSync(cluster.c.dataDirectory, { recursive: true });
    await cluster.boot("c");
    const before = await cluster.footprint("c");
    await cluster.up("c", "--bootstrap", "--strategy", "solo", "--processes", "on", ...flags);
    await cluster.ready("c");
    expect(await cluster.revoada("c", "status")).toContain(
      "process, services (proxy for NodePorts only: no container runtime)",
    );
    expect(await cluster.footprint("c")).toEqual(before);
  });
});
