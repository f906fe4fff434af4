/** Visitors, pods and peers of machines behind one-to-one NAT, and of one public machine in a VPN. */
import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { type Machine, testImage, whyNoContainers } from "@revoada/harness/machines";
import type { Node, Service } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { addresses, ContainerCluster, type NodeName } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = whyNoContainers() ?? (spawnSync("wireguard-go", ["--version"]).error && "needs wireguard-go");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: public addresses ${obstacle}\n`);

const api = ["--face", "kubernetes?listen=0.0.0.0:6443"];
const metadata = (name: string, more = {}) => ({ name, namespace: "default", labels: { app: name }, ...more });
const get = (url: string) => `timeout 4 busybox wget -qO- http://${url}`;
/** A TLS server closes the connection at once. */
const knock = (hostAndPort: string) => `echo no handshake | timeout 4 busybox nc ${hostAndPort}`;
const sh = async (machine: Machine, script: string) => (await machine.run("sh", "-ec", script)).trim();

/** Answers with its name over HTTP. */
function server(
  name: string,
  node: NodeName,
  port: number,
  spec = {},
  ports: readonly object[] = [],
  bound = "0.0.0.0",
) {
  const script = `mkdir -p /tmp/cgi-bin; cd /tmp; echo ${name} >index.html; head -c 300000 /dev/zero >large
    printf '#!/bin/sh\\necho; wc -c' >cgi-bin/count; chmod +x cgi-bin/*
    trap exit TERM; httpd -f -p ${bound}:${port} & wait`;
  const readinessProbe = { httpGet: { port }, periodSeconds: 1, timeoutSeconds: 5 };
  const containers = [{ name: "main", image: testImage, command: ["sh", "-c", script], readinessProbe, ports }];
  return { apiVersion: "v1", kind: "Pod", metadata: metadata(name), spec: { nodeName: node, containers, ...spec } };
}

function service(name: string, app: string, ports: readonly object[], spec = {}, more = {}) {
  const whole = { type: "LoadBalancer", selector: { app }, ports, ...spec };
  return { apiVersion: "v1", kind: "Service", metadata: metadata(name, more), spec: whole };
}

async function statusOf(cluster: ContainerCluster, name: string) {
  const { status } = (await cluster.list<Service>("Service")).find((one) => one.metadata.name === name) ?? {};
  const { ingress = [] } = (status?.loadBalancer ?? {}) as { ingress?: readonly { ip: string }[] };
  return [...ingress.map(({ ip }) => ip), ...(status?.conditions ?? []).map(({ message }) => message)].join(" ");
}

async function startPair(cluster: ContainerCluster, second: NodeName, flags: (name: NodeName) => readonly string[]) {
  await cluster.up("a", "--bootstrap", "--strategy", "solo", ...flags("a"));
  await cluster.ready("a");
  await cluster.up(second, "--join", join(cluster.a.dataDirectory, "join-token"), ...flags(second));
  await cluster.ready("a", second);
}

const outer = { a: "203.0.113.11", b: "203.0.113.12", c: "" };

async function startBehindNat(cluster: ContainerCluster, mode: string) {
  await cluster.powerOn();
  // The provider leads no server back to itself.
  const nat = (name: NodeName) => `add rule ip provider in ip daddr ${outer[name]} dnat to ${addresses[name]}
        add rule ip provider out ip saddr ${addresses[name]} snat to ${outer[name]}
        add rule ip provider wall ip saddr ${addresses[name]} ip daddr ${outer[name]} drop`;
  await sh(
    cluster.router,
    `echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables || true
        nft 'table ip provider {
          chain wall { type filter hook prerouting priority -300; }
          chain in { type nat hook prerouting priority -100; }
          chain out { type nat hook postrouting priority 100; }
        }
        ${nat("a")}
        ${nat("b")}'`,
  );
  await startPair(cluster, "b", (name) => [
    ...["--listen", "0.0.0.0:7400", "--advertise", `${outer[name]}:7400`, "--pod-network", mode],
    ...(name === "a" ? api : []),
  ]);
  await cluster.apply(
    server("near", "a", 8080, {}, [
      { containerPort: 8080, hostPort: 8081, hostIP: outer.a },
      { containerPort: 8080, hostPort: 8082 },
    ]),
    server("far", "b", 8080),
    server("host", "a", 8090, { hostNetwork: true }),
    service("web", "far", [{ port: 80, targetPort: 8080, nodePort: 30_080 }]),
    service("host", "host", [{ port: 90, targetPort: 8090 }]),
    service("external", "near", [{ port: 91, targetPort: 8080 }], { type: "ClusterIP", externalIPs: [outer.b] }),
  );
  for (const name of ["near", "far", "host"]) await cluster.readyPods(name, 1);
}

describe.skipIf(obstacle !== undefined).each(["wireguard", "vxlan"])(
  "two servers behind one-to-one NAT, with %s",
  (mode) => {
    let cluster: ContainerCluster;
    const visit = (url: string) => sh(cluster.c, get(url));

    sharesCluster({
      start: () => startBehindNat((cluster = new ContainerCluster()), mode),
      logs: () => cluster.nodeLogs(),
      stop: () => cluster[Symbol.asyncDispose](),
    });

    const ways = [
      [`${outer.a}:80`, "far"],
      [`${outer.b}:80`, "far"],
      [`${outer.a}:30080`, "far"],
      [`${outer.a}:90`, "host"],
      [`${outer.b}:90`, "host"],
      [`${outer.a}:8090`, "host"],
      [`${outer.a}:8081`, "near"],
      [`${outer.a}:8082`, "near"],
      [`${outer.b}:91`, "near"],
    ] as const;

    test("a visitor reaches load balancers, node ports, host ports and external IPs at the addresses shown", async () => {
      await expect.poll(() => statusOf(cluster, "web")).toBe(`${outer.a} ${outer.b}`);
      for (const [url, name] of ways) expect(await eventually(() => visit(url)), url).toBe(name);
      expect(await sh(cluster.c, `${get(`${outer.a}/large`)} | wc -c`)).toBe("300000");
    });

    test("a visitor gets UDP replies from the address that it asked", async () => {
      // Busybox has no server for UDP.
      const echo = `const socket = dgram.createSocket("udp4", (data, from) => socket.send(data, from.port, from.address)).bind(8099)`;
      await cluster.b.startService("echo", [process.execPath, "-e", echo]);
      await cluster.apply(service("echo", "", [{ port: 7, protocol: "UDP" }], { selector: undefined }), {
        ...{ apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", addressType: "IPv4" },
        metadata: metadata("echo", { labels: { "kubernetes.io/service-name": "echo" } }),
        endpoints: [{ addresses: [outer.b], nodeName: "b" }],
        ports: [{ port: 8099, protocol: "UDP" }],
      });
      for (const address of [outer.a, outer.b]) {
        const ask = `const socket = dgram.createSocket("udp4", () => process.exit()); socket.connect(7, "${address}", () => socket.send("?"))`;
        await eventually(() => cluster.c.run("timeout", "4", process.execPath, "-e", ask));
      }
    });

    test("pods and nodes reach them too, and the API, without the provider's hairpin", async () => {
      for (const [url, name] of ways) {
        expect((await cluster.exec("near", get(url))).trim(), url).toBe(name);
        expect(await sh(cluster.a, get(url)), url).toBe(name);
      }
      for (const address of ["10.96.0.1 443", `${outer.a} 6443`]) await cluster.exec("near", knock(address));
      await sh(cluster.a, knock(`${outer.a} 6443`));
      await eventually(() => cluster.revoada("a", "network", "check"));
    });

    test("a program that listens only at the inner address passes its probe", async () => {
      await cluster.apply(server("inner", "a", 8091, { hostNetwork: true }, [], addresses.a));
      await cluster.readyPods("inner", 1);
      expect(await visit(`${outer.a}:8091`)).toBe("inner");
    });

    test("a program that listens behind the NAT keeps its port", async () => {
      await sh(
        cluster.a,
        `mkdir /run/own; echo own >/run/own/index.html; busybox httpd -p ${addresses.a}:88 -h /run/own`,
      );
      await cluster.apply(service("late", "far", [{ port: 88, targetPort: 8080 }]));
      await expect.poll(() => statusOf(cluster, "late")).toContain("port 88/TCP is used by a program on node a");
      expect(await visit(`${outer.a}:88`)).toBe("own");
    });
  },
);

describe.skipIf(obstacle !== undefined)("a machine at home and a public one, in a VPN", () => {
  const gate = addresses.c;
  const ports = (port: number) => [{ port, targetPort: 8080 }];
  let cluster: ContainerCluster;
  const visit = (url: string) => sh(cluster.b, get(url));

  sharesCluster({
    async start() {
      cluster = new ContainerCluster();
      await cluster.powerOn();
      const link = `ip link add vpn master hub up type veth peer vpn0 netns ${cluster.c.pid}`;
      execFileSync("nsenter", [`--target=${cluster.router.pid}`, "--net", ...link.split(" ")]);
      await sh(cluster.c, "ip link set vpn0 mtu 1300 up; ip address add 192.0.2.13/24 dev vpn0");
      await sh(cluster.a, "ip route replace 192.0.2.13 dev eth0 mtu 1300");
      // The visitor b is on the internet, and hears no ICMP.
      await sh(cluster.router, "ip address add 203.0.113.1/24 dev hub");
      await sh(
        cluster.b,
        `ip address flush dev eth0; ip address add 203.0.113.50/24 dev eth0; ip route add default via 203.0.113.1
        nft 'table ip deaf { chain in { type filter hook input priority 0; ip protocol icmp drop; }; }'`,
      );
      const ofPublic = ["--listen", "192.0.2.13:7400", "--public-address", gate, "--containers", "off"];
      await startPair(cluster, "c", (name) => [...(name === "a" ? [] : ofPublic), "--pod-network", "vxlan", ...api]);
      await cluster.apply(server("web", "a", 8080), service("web", "web", ports(80)));
      await cluster.readyPods("web", 1);
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("a load balancer shows only the public address, and passes large requests and replies", async () => {
    const nodes = await cluster.list<Node>("Node");
    expect(nodes.at(-1)?.status?.addresses).toContainEqual({ type: "ExternalIP", address: gate });
    await expect.poll(() => statusOf(cluster, "web")).toBe(gate);
    expect(await eventually(() => visit(gate))).toBe("web");
    expect(await sh(cluster.b, `${get(`${gate}/large`)} | wc -c`)).toBe("300000");
    expect(await sh(cluster.b, `${get(`${gate}/cgi-bin/count`)} --post-data $(printf %060000d 0)`)).toBe("60000");
  });

  test("with the policy Local it has no address, unless it lets the public machine forward", async () => {
    const local = { externalTrafficPolicy: "Local" };
    const annotations = { "revoada.dev/forward-without-local-pod": "true" };
    await cluster.apply(
      service("strict", "web", ports(81), local),
      service("lenient", "web", ports(82), local, { annotations }),
    );
    await expect
      .poll(() => statusOf(cluster, "strict"))
      .toMatch(/^visitors come in at c, where the Service has no pod/);
    expect(await eventually(() => visit(`${gate}:82`))).toBe("web");
    await cluster.delete("Service", "strict");
  });

  test("the kubeconfig of the public machine leads to its public address, which its certificate has", async () => {
    const kubeconfig = await cluster.revoada("c", "kubeconfig");
    expect(/server: "?([^"\s]+)/.exec(kubeconfig)?.[1]).toBe(`https://${gate}:6443`);
    const authority = Buffer.from(/certificate-authority-data: "?([^"\s]+)/.exec(kubeconfig)?.[1] ?? "", "base64");
    const script = `const socket = tls.connect({ host: "${gate}", port: 6443, ca: process.argv[1] }, () => socket.end())`;
    await cluster.b.run(process.execPath, "-e", script, "--", authority.toString());
  });

  test("an app is up while visitors get in, and down behind a firewall or without the public machine", async () => {
    const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name: "web", port: { number: 80 } } } }];
    await cluster.apply({
      ...{ apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata: metadata("web") },
      spec: { rules: [{ host: "web.example", http: { paths } }] },
      status: { loadBalancer: { ingress: [{ ip: gate }] } },
    });
    const says = (verb: string, ...words: readonly string[]) =>
      cluster.revoada("a", verb, ...words).catch((error: { stdout: string }) => error.stdout);
    await expect.poll(() => says("apps", "--check")).toMatch(/web\.example +up/);
    const prediction = await says("what-if", "c");
    expect(prediction).toContain(
      `no other machine has a public address, so the A record of web.example → ${gate} would go dead`,
    );
    await sh(
      cluster.c,
      `nft 'table ip wall { chain in { type filter hook prerouting priority -300; tcp dport 80 ip daddr ${gate} reject with tcp reset; }; }'`,
    );
    await expect.poll(() => says("apps", "--check")).toMatch(/web\.example +down/);
    await cluster.c.powerOff();
    await expect.poll(() => says("apps")).toContain(`no visitor gets in: ${gate} leads to c, which does not answer`);
  });
});
