import { eventually, pathOf, program } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { addresses, ContainerCluster, type NodeName, routerAddress } from "./container-cluster.ts";
import { bootUfw, DockerHost } from "./docker-host.ts";
import { sharesCluster } from "./shared-cluster.ts";

const programs = ["dockerd", "docker", "iptables-nft", "iptables-legacy", "ufw", "curl", "arping"];
const missing = programs.find((name) => pathOf(name) === "");
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: a cluster beside Docker ${obstacle}\n`);

const names = ["a", "b", "c"] as const;
const floating = { web: "192.0.2.100", host: "192.0.2.101" };
const ports = { web: 30_080, host: 30_081, contestedNodePort: 30_082, contestedHostPort: 8082 };
const metadata = (name: string, app = name) => ({ name, namespace: "default", labels: { app } });

function server(name: string, app: string, spec: object, container = {}): object {
  const script = `trap exit TERM; echo ${app} >/tmp/index.html; httpd -f -p 8080 -h /tmp & wait`;
  const containers = [{ name: "main", image: testImage, command: ["sh", "-c", script], ...container }];
  return { apiVersion: "v1", kind: "Pod", metadata: metadata(name, app), spec: { ...spec, containers } };
}

function service(name: string, app: string, nodePort: number, spec: object): object {
  const exposed = { selector: { app }, ports: [{ port: 80, targetPort: 8080, nodePort }] };
  return { apiVersion: "v1", kind: "Service", metadata: metadata(name), spec: { ...exposed, ...spec } };
}

// Docker publishes the ports of a load balancer, of cluster DNS, of a node port and of a host port.
describe.skipIf(obstacle !== undefined)("a cluster beside Docker", () => {
  let cluster: ContainerCluster;
  let dockers: Record<NodeName, DockerHost>;
  const onAll = (work: (name: NodeName) => Promise<unknown>) => Promise.all(names.map(work));
  const visit = async (target: string, from: NodeName | "router" = "router") =>
    (await cluster[from].run("curl", "-sS", "-m", "2", `http://${target}`)).trim();
  const fromPod = async (name: NodeName, target: string) =>
    (await cluster.exec(`web-${name}`, `timeout 2 wget -qO- ${target}`, name)).trim();
  const fromDocker = async (name: NodeName, target: string) =>
    (await dockers[name].docker("exec", "old", "timeout", "2", "wget", "-qO-", target)).trim();
  const forwardPolicy = async (name: NodeName) => /-P FORWARD (\w+)/.exec(await dockers[name].iptables("-S"))?.[1];

  /** A new network namespace inherits the host's setting, and Docker sets its policy only if forwarding is off. */
  async function afterBoot(name: NodeName): Promise<void> {
    await cluster[name].run("sh", "-c", "echo 0 >/proc/sys/net/ipv4/ip_forward");
    if (name === "a") await bootUfw(cluster.a);
  }

  async function reboot(order: "Docker first" | "node first"): Promise<void> {
    await onAll((name) => cluster[name].powerOff());
    for (const name of names) await cluster.boot(name);
    await onAll(afterBoot);
    if (order === "Docker first") await onAll((name) => dockers[name].start());
    await onAll((name) => cluster.up(name));
    await cluster.ready(...names);
    if (order === "Docker first") return;
    await eventually(async () => expect(await visit(floating.web)).toBe("web"));
    await onAll((name) => eventually(() => cluster[name].run("nft", "list", "table", "ip", "revoada")));
    await onAll((name) => dockers[name].start());
  }

  async function expectRightApps(): Promise<void> {
    const answers = (expected: string, ask: () => Promise<string>) =>
      eventually(async () => expect(await ask(), ask.toString()).toBe(expected));
    for (const [app, address] of Object.entries(floating)) await answers(app, () => visit(address));
    await onAll(async (name) => {
      const own = addresses[name];
      for (const port of [80, ports.contestedNodePort, ports.contestedHostPort])
        await answers(`docker-${name}`, () => visit(`${own}:${port}`));
      await answers("web", () => visit(`${own}:${ports.web}`));
      // On a and c, these packets pass no link of the pod network.
      await answers("host", () => visit(`${own}:${ports.host}`));
      await answers("web", () => visit(floating.web, name));
      await answers("web", () => fromDocker(name, floating.web));
      await answers(`docker-${name}`, () => fromDocker(name, `${own}:${ports.contestedHostPort}`));
      await answers(`docker-${name}`, () => fromPod(name, own));
      await answers("host", () => fromPod(name, "host"));
    });
  }

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      dockers = {
        a: new DockerHost(cluster.a, { iptables: "iptables-nft", hasProxy: true }),
        b: new DockerHost(cluster.b, { iptables: "iptables-legacy", hasProxy: true }),
        c: new DockerHost(cluster.c, { iptables: "iptables-nft", hasProxy: false }),
      };
      await cluster.powerOn();
      const published = [80, ports.contestedNodePort, ports.contestedHostPort].map((port) => `${port}:8000`);
      await onAll(async (name) => {
        await afterBoot(name);
        await dockers[name].start();
        await dockers[name].publish(`docker-${name}`, ...published, "53:8000/udp");
      });
      await cluster.up("a", "--bootstrap", "--strategy", "homelab");
      for (const name of ["b", "c"] as const) await cluster.up(name, "--join", `${cluster.a.dataDirectory}/join-token`);
      await cluster.ready(...names);
      await cluster.revoada("a", "address", "set", "--pool", `${floating.web}-${floating.host}`);
      const hostPort = { ports: [{ containerPort: 8080, hostPort: ports.contestedHostPort }] };
      await cluster.apply(
        ...names.map((nodeName) => server(`web-${nodeName}`, "web", { nodeName }, hostPort)),
        server("host", "host", { nodeName: "b", hostNetwork: true }),
        service("web", "web", ports.web, { type: "LoadBalancer", loadBalancerIP: floating.web }),
        service("host", "host", ports.host, { type: "LoadBalancer", loadBalancerIP: floating.host }),
        service("contested", "web", ports.contestedNodePort, { type: "NodePort" }),
      );
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("on machines where Docker drops forwarded packets, its visitors and ours get the right app", async () => {
    await expectRightApps();
    expect(await onAll(forwardPolicy)).toEqual(["DROP", "DROP", "DROP"]);
    for (const name of names) expect(await cluster.revoada(name, "status")).not.toContain("firewall");
    expect((await cluster.node("a").run("health", 1)).out).toContain(`change either port (${ports.contestedHostPort})`);
    await eventually(() => cluster.node("a").run("network check"));
  });

  test("doctor accepts a new node although Docker has port 53 and drops forwarded packets", async () => {
    const flags = `--data-dir ${cluster.b.directory}/unused --listen ${addresses.b}:7500 --containers auto`;
    const report = await cluster.b.run("sh", "-c", `${program.join(" ")} doctor ${flags} || true`);
    expect(report).toMatch(/^ok +firewall/m);
    expect(report).not.toContain("53/udp");
  });

  test("Docker's unpublished ports stay closed to pods, and the machine forwards nothing for others", async () => {
    const format = "--format={{.NetworkSettings.IPAddress}}";
    const container = (await dockers.a.docker("inspect", format, "old")).trim();
    expect(await visit(`${container}:8001`, "a")).toBe("docker-a");
    await expect(fromPod("a", `${container}:8001`)).rejects.toThrow(`"code":143`);
    await cluster.a.run("sh", "-c", "for file in /proc/sys/net/ipv4/conf/*/send_redirects; do echo 0 >$file; done");
    await cluster.router.run("ip", "route", "add", addresses.b, "via", addresses.a);
    await expect(visit(addresses.b)).rejects.toThrow("timed out");
    await cluster.router.run("ip", "route", "delete", addresses.b);
  });

  test("a client that the owner drops in DOCKER-USER stays out, and one that the owner lets on gets in", async () => {
    const target = `${addresses.a}:${ports.host}`;
    const drop = ["DOCKER-USER", "-s", routerAddress, "-j", "DROP"];
    const pass = ["DOCKER-USER", "-s", "192.0.2.0/24", "-m", "comment", "--comment", "my LAN", "-j", "RETURN"];
    await dockers.a.iptables("-F", "DOCKER-USER");
    await dockers.a.iptables("-A", ...drop);
    await eventually(async () => expect(await dockers.a.iptables("-S", "DOCKER-USER")).toContain("REVOADA"));
    await expect(visit(target)).rejects.toThrow("timed out");
    await dockers.a.iptables("-I", ...pass);
    await eventually(async () => expect(await visit(target)).toBe("host"));
    for (const rule of [drop, pass]) await dockers.a.iptables("-D", ...rule);
  });

  test("after a restart of Docker, all get the right app", async () => {
    await onAll((name) => dockers[name].stop());
    await eventually(async () => expect(await visit(floating.web)).toBe("web"));
    await onAll((name) => dockers[name].start());
    await expectRightApps();
  });

  test.for(["node first", "Docker first"] as const)("after a reboot with %s, all get the right app", async (order) => {
    await reboot(order);
    await expectRightApps();
  });

  test("under ufw, the node leaves the policy alone, and doctor's commands outlast a reload and a reboot", async () => {
    const onA = (script: string) => cluster.a.run("sh", "-ec", script);
    const remedies = async (): Promise<readonly string[]> => {
      const doctor = `${program.join(" ")} doctor --json --data-dir ${cluster.a.dataDirectory} --listen ${addresses.a}:7400`;
      const { checks } = JSON.parse(await onA(`${doctor} || true`)) as { checks: readonly Record<string, string>[] };
      return checks.flatMap(({ check, remedy }) => (check === "firewall" && remedy) || []);
    };
    expect(await remedies()).toEqual([]);
    // Docker's proxy serves its own containers, and the first rule keeps the node in its cluster.
    await onA(`ufw allow 7400; ufw allow in on docker0; ufw --force enable`);
    await eventually(async () => expect(await cluster.revoada("a", "status")).toContain('table "ip filter" drops'));
    expect(await dockers.a.iptables("-S")).not.toContain("REVOADA");
    await expect(visit(`${addresses.a}:${ports.web}`)).rejects.toThrow("timed out");
    for (const remedy of await remedies()) await onA(remedy);
    expect(await remedies()).toEqual([]);
    await onA("ufw reload");
    await expectRightApps();
    await reboot("Docker first");
    expect(await onA("ufw status")).toContain("Status: active");
    await expectRightApps();
  });

  test("a node that leaves takes its rules along, and no other", async () => {
    const before = (await dockers.b.iptables("-S")).split("\n");
    expect(before).toContain("-N REVOADA");
    // Another machine must take its vote.
    const token = await cluster.ask("a", (node) => node.createToken({}));
    await cluster.up("router", "--join", token, "--pod-network", "off");
    await eventually(() => cluster.revoada("b", "leave"));
    const others = before.filter((line) => !line.includes("REVOADA"));
    await eventually(async () => expect((await dockers.b.iptables("-S")).split("\n")).toEqual(others));
    expect(await visit(addresses.b)).toBe("docker-b");
  });
});
