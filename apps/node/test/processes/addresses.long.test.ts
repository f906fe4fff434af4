import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { program } from "@revoada/harness";
import { Hub, Machine, testImage, whyNoContainers } from "@revoada/harness/machines";
import type { AddressOrder, AddressReport } from "@revoada/pod-host/internal/client";
import { toPlain } from "@revoada/utils";
import { afterEach, describe, expect, test } from "vitest";
import { type NodeClient } from "../../src/client.ts";
import { logsOn, nodeOn } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";
import { untilReady } from "./test-node.ts";

const names = ["a", "b", "c"] as const;
type Name = (typeof names)[number] | "d";
const api = "192.0.2.100";
const web = "192.0.2.101";
const local = "192.0.2.102";
const taken = "192.0.2.103";
const front = "198.51.100.100";
const frontWitness = "198.51.100.1";
const addressOf = (name: Name) => `192.0.2.${11 + "abcd".indexOf(name)}`;

/** `a` has containers and processes, `b` and the worker `d` only processes, and `c` no runtime. The desk is their switch, gateway and client. */
let machines: Record<Name, Machine> & { desk: Hub };
let directory: string;
const running = new Set<Name>();
const desk = (script: string) => machines.desk.run("sh", "-ec", script);
const get = (address: string) => desk(`curl -sS -m 1 http://${address}/`);
const revoada = (name: Name, ...words: string[]) =>
  machines[name].run(...program, ...words, "--data-dir", machines[name].dataDirectory);

function ask<T>(work: (node: NodeClient) => Promise<T>, name = [...running][0] as Name): Promise<T> {
  return nodeOn(machines[name]).ask(work);
}
const set = (order: AddressOrder) => ask((node) => node.control.call("address.set", toPlain(order)));
const list = async (name?: Name) =>
  (await ask((node) => node.control.call("address.list", null), name)) as unknown as AddressReport;
const lineOf = async (address: string, name?: Name) =>
  (await list(name)).addresses.find((one) => one.address === address);

async function healthOf(name: Name): Promise<string> {
  const { ok, problems = [] } = await ask((node) => node.health(), name);
  return [ok, ...problems.filter(({ subject }) => subject === "address").map(({ message }) => message)].join(" ");
}

function apply(kind: string, name: string, spec: object): Promise<unknown> {
  const object = { apiVersion: "v1", kind, metadata: { name, namespace: "default", labels: { app: name } }, spec };
  return ask((node) => node.face.apply({ format: "json", body: Buffer.from(JSON.stringify(object)) }));
}
const expose = (name: string, app: string, spec = {}) =>
  apply("Service", name, { type: "LoadBalancer", selector: { app }, ports: [{ port: 80, targetPort: 8080 }], ...spec });

/** A process that answers with its client's address. */
function runEcho(name: string, nodeName: Name): Promise<unknown> {
  const echo = "http.createServer((q, r) => r.end(q.socket.remoteAddress)).listen(8080, '0.0.0.0')";
  return apply("Pod", name, { nodeName, containers: [{ name: "main", command: [process.execPath, "-e", echo] }] });
}

/** The running machines that have the address on a link. */
const carriers = (address: string): Name[] =>
  [...running].filter((name) =>
    readFileSync(`/proc/${machines[name].pid}/net/fib_trie`, "utf8").includes(`${address}\n`),
  );

/** The carriers that answer ARP. After a planned handover, the former holder keeps the address for some seconds, muted. */
async function answering(address: string): Promise<Name[]> {
  const found: Name[] = [];
  for (const name of carriers(address)) {
    const rules = await machines[name].run("nft", "list ruleset");
    if (!rules.includes(`${address} timeout`)) found.push(name);
  }
  return found.filter((name) => carriers(address).includes(name));
}

/** Waits for a holder that all running nodes know, and that has recorded its witness. */
async function holderOf(address: string): Promise<Name> {
  for (const name of running)
    await expect
      .poll(async () => {
        const { holder, witnesses, problem } = (await lineOf(address, name)) ?? {};
        return { isOnLink: holder === carriers(address).join(), witnesses, problem };
      })
      .toEqual({ isOnLink: true, witnesses: ["192.0.2.1"] });
  return carriers(address)[0] as Name;
}

async function untilMoved(address: string, from: Name): Promise<void> {
  let most = 0;
  const others = (): Name[] => {
    const found = carriers(address);
    most = Math.max(most, found.length);
    return found.filter((name) => name !== from);
  };
  // Often, so that a short overlap is seen.
  try {
    await expect.poll(others, { interval: 20 }).toHaveLength(1);
  } finally {
    expect(most, "two holders").toBeLessThan(2);
  }
}

async function boot(name: Name): Promise<void> {
  const { desk: hub } = machines;
  await hub.boot(machines[name], { address: addressOf(name), mac: `02:00:00:00:00:0${name}`, gateway: hub.address });
  if (name === "a") await machines.a.startContainerd();
}

async function up(name: Name, ...flags: string[]): Promise<void> {
  await machines[name].startDaemon(
    program,
    ...["--name", name, "--listen", "0.0.0.0:7400", ...flags],
    ...(name === "d" ? [] : ["--face", "kubernetes?listen=0.0.0.0:6443"]),
    ...["--containers", name === "a" ? machines.a.socket : "off", "--processes", name === "c" ? "off" : "own-user"],
    ...["--address-hook", join(directory, "hook"), "--resolv-conf", join(directory, "resolv.conf")],
  );
  await nodeOn(machines[name]).status();
  running.add(name);
}

async function kill(name: Name): Promise<void> {
  running.delete(name);
  await desk(`ip link delete ${machines.desk.portOf(machines[name].pid)}`);
  await machines[name].powerOff();
}

const untilWhole = () => untilReady(...names.map((name) => nodeOn(machines[name])));

/** Checks the certificate too. */
const askApi = () => desk(`curl -sS -m 1 --cacert ${directory}/ca.pem https://${api}:6443/livez`);

describe.skipIf(whyNoContainers() !== undefined || !existsSync("/usr/bin/arping"))("floating addresses", () => {
  sharesCluster({
    start: async () => {
      directory = mkdtempSync(join(tmpdir(), "revoada-addresses-"));
      const machine = (name: string) => new Machine(join(directory, name));
      machines = {
        a: machine("a"),
        b: machine("b"),
        c: machine("c"),
        d: machine("d"),
        desk: new Hub(join(directory, "desk"), "192.0.2.1"),
      };
      writeFileSync(join(directory, "resolv.conf"), "nameserver 192.0.2.1\n");
      const hook = `#!/bin/sh\necho "$REVOADA_NODE $*" >>${directory}/hook.log\n`;
      writeFileSync(join(directory, "hook"), hook, { mode: 0o755 });
      await machines.desk.start();
      await desk(`ip address add ${taken}/32 dev hub`);
      await Promise.all(names.map(boot));
    },
    logs: () => logsOn(machines),
    stop: async () => {
      for (const machine of Object.values(machines)) await machine[Symbol.asyncDispose]();
      rmSync(directory, { recursive: true, force: true });
    },
  });

  afterEach(async () => {
    for (const address of [api, web, local, taken, front])
      expect((await answering(address)).length, `two holders of ${address}`).toBeLessThan(2);
  });

  test("three machines form a cluster", async () => {
    await up("a", "--bootstrap");
    await Promise.all(names.slice(1).map((name) => up(name, "--join", join(machines.a.dataDirectory, "join-token"))));
    await untilWhole();
  });

  test("a pool that overlaps a node is refused and changes nothing", async () => {
    await expect(set({ pool: ["192.0.2.13-192.0.2.20"], loadBalancer: false })).rejects.toThrow(
      "overlaps the node address 192.0.2.13",
    );
    expect(await list()).toMatchObject({ pool: [], loadBalancer: true });
  });

  test("the API, a container and a process answer at addresses of the pool", async () => {
    await revoada("a", "address", "set", "--pool", `${api}-${taken}`);
    const page = "mkdir /www; echo -n container >/www/index.html; exec httpd -f -p 8080 -h /www";
    await apply("Pod", "box", { containers: [{ name: "main", image: testImage, command: ["sh", "-c", page] }] });
    await runEcho("echo", "b");
    await expose("web", "box");
    await expose("local", "echo", { loadBalancerIP: local, externalTrafficPolicy: "Local" });
    await expose("late", "echo", { loadBalancerIP: taken, loadBalancerSourceRanges: ["192.0.2.1/32"] });
    const kubeconfig = await ask((node) => node.kubeconfig());
    expect(/server: "?([^\s"]+)/.exec(kubeconfig)?.[1]).toBe(`https://${api}:6443`);
    writeFileSync(join(directory, "ca.pem"), /authority-data: "?([^\s"]+)/.exec(kubeconfig)?.[1] ?? "", "base64");
    await expect.poll(askApi).toBe("ok");
    await expect.poll(() => get(web)).toBe("container");
    await expect.poll(() => get(local)).toBe("192.0.2.1");
    expect(await holderOf(local)).toBe("b");
    for (const name of names)
      expect((await ask((node) => node.status(), name)).advertise).toEqual([`${addressOf(name)}:7400`]);
  });

  test("a Service that has no pod anywhere does not move the address that it shares", async () => {
    await holderOf(api);
    const moves = () => readFileSync(join(directory, "hook.log"), "utf8").split(api).length;
    const before = moves();
    await expose("early", "none", { loadBalancerIP: api, externalTrafficPolicy: "Local" });
    await expect.poll(async () => (await lineOf(api))?.problem).toContain("default/early has no ready pod");
    await ask((node) => node.face.delete({ kind: "Service", namespace: "default", name: "early" }));
    await holderOf(api);
    expect(moves()).toBe(before);
  });

  test("an address that another host has is reported, and taken once it is free", async () => {
    await expect
      .poll(() => revoada("a", "address", "list"))
      .toContain(`${taken} is in use by the host 02:00:00:00:00:01`);
    expect(carriers(taken)).toEqual([]);
    await desk(`ip address delete ${taken}/32 dev hub; ip address add 192.0.2.2/24 dev hub`);
    // A holder without the process passes the visitor on through the tunnel.
    await expect.poll(() => get(taken)).toMatch(/^(192\.0\.2|10\.244)\./);
    // 28 is a timeout, for which curl has several messages.
    await expect(desk(`curl -sS -m 0.5 --interface 192.0.2.2 http://${taken}/`)).rejects.toThrow("curl: (28)");
    await ask((node) => node.face.delete({ kind: "Service", namespace: "default", name: "late" }));
    await expect.poll(() => carriers(taken)).toEqual([]);
  });

  test("a clean restart refuses no connection, and an address that must stay with its pod does", async () => {
    const holder = await holderOf(api);
    const urls = `https://${api}:6443/livez http://${web}/ http://${local}/`;
    await machines.desk.startService("visitor", [
      "sh",
      "-c",
      `for i in $(seq 2000); do curl -ksS -m 3 ${urls}; sleep 0.05; done`,
    ]);
    for (const name of new Set([holder, "b"] as const)) {
      await machines[name].signalService("revoada", "TERM");
      await machines[name].untilDaemonExits();
      // The next holder first asks the network whether the address is free.
      expect(carriers(api)).not.toContain(name);
      await untilMoved(api, name);
      expect(carriers(local)).toEqual(["b"]);
      await up(name);
      await untilWhole();
    }
    await machines.desk.signalService("visitor", "TERM");
    const visits = readFileSync(join(directory, "desk", "visitor.log"), "utf8");
    expect(visits).toContain("okcontainer192.0.2.1");
    expect(visits.match(/curl: \(7\).*/g)).toBeNull();
    expect(readFileSync(join(directory, "hook.log"), "utf8")).toMatch(
      new RegExp(`${holder} release ${api} eth0.* acquire ${api} eth0`, "s"),
    );
  });

  test("a holder that is cut off has let go before another takes over", async () => {
    const holder = await holderOf(api);
    // Its link keeps the carrier, and the desk still answers ARP on it.
    await machines.desk.setConnected(machines[holder].pid, false);
    await untilMoved(api, holder);
    await machines.desk.setConnected(machines[holder].pid, true);
    await expect.poll(askApi).toBe("ok");
    await untilWhole();
  });

  test("a holder that reaches the gateway but not the cluster gives way to the majority", async () => {
    const holder = await holderOf(api);
    const rules = "type filter hook input priority 0; tcp dport 7400 drop; tcp sport 7400 drop;";
    await machines[holder].run("nft", `table ip cut { chain input { ${rules} }; }`);
    await untilMoved(api, holder);
    await machines[holder].run("nft", "delete table ip cut");
    await untilWhole();
  });

  test("a holder that reaches only a witness which answers nothing but ARP gives way to the majority", async () => {
    const witness = "192.0.2.3";
    const rules = (hook: string, rule: string) => `{ chain cut { type filter hook ${hook} priority 0; ${rule}; }; }`;
    await machines.desk.run("nft", `table ip cut ${rules("input", `ip daddr ${witness} drop`)}`);
    await desk(`ip address add ${witness}/24 dev hub`);
    await set({ witness });
    for (const name of names) await expect.poll(async () => (await lineOf(api, name))?.witnesses).toEqual([witness]);
    const holder = carriers(api)[0] as Name;
    const port = machines.desk.portOf(machines[holder].pid);
    await machines.desk.run(
      "nft",
      `table bridge cut ${rules("forward", `iifname ${port} drop; oifname ${port} drop`)}`,
    );
    await untilMoved(api, holder);
    await expect.poll(askApi).toBe("ok");
    await desk("nft delete table bridge cut");
    await untilWhole();
    await set({ witness: "auto" });
  });

  test("the address moves when its machine dies, and stays when the quorum is lost next", async () => {
    await kill(await holderOf(api));
    await expect.poll(askApi).toBe("ok");
    const holder = await holderOf(api);
    await kill([...running].find((name) => name !== holder) as Name);
    await expect.poll(async () => (await lineOf(api))?.problem).toContain("without a quorum");
    // For longer than any lifetime.
    expect(await desk(`arping -b -c 5 -I hub ${api}`)).toContain("Received 5 response");
    await Promise.all(names.filter((name) => name !== holder).map((name) => boot(name).then(() => up(name))));
    await untilWhole();
    expect(await holderOf(api)).toBe(holder);
  });

  test("a leave that is refused moves no address", async () => {
    const holder = await holderOf(api);
    await expect(ask((node) => node.leave(), holder)).rejects.toThrow("let another node join first");
    expect(carriers(api)).toEqual([holder]);
  });

  test("a worker holds the address that follows its pod, and keeps nothing when it leaves", async () => {
    await boot("d");
    await up("d", "--join", await ask((node) => node.createToken({ role: "worker" })));
    await runEcho("edge", "d");
    await expose("local", "edge", { loadBalancerIP: local, externalTrafficPolicy: "Local" });
    await expect.poll(async () => (await lineOf(local))?.holder).toBe("d");
    await expect.poll(() => get(local)).toBe("192.0.2.1");
    await ask((node) => node.leave(), "d");
    await machines.d.untilDaemonExits();
    expect(await machines.d.run("sh", "-c", "ip address; nft list ruleset")).not.toMatch(/revoada|:rv/);
    expect(carriers(local)).not.toEqual([]);
  });

  test("a pool on a network that no node has is refused, and if forced fails health on every node", async () => {
    running.delete("d");
    for (const name of ["web", "local"])
      await ask((node) => node.face.delete({ kind: "Service", namespace: "default", name }));
    await expect(set({ pool: [front] })).rejects.toThrow(
      `no node can hold ${front} (a, b, c: no link is in its subnet)`,
    );
    expect((await list()).api).toBe(api);
    await set({ pool: [front], witness: frontWitness, force: true });
    for (const name of names)
      await expect.poll(() => healthOf(name)).toMatch(/^false no node can hold .*no link is in the subnet/);
  });

  test("on a second network, a dead witness moves no address, and a cut that keeps the carrier does", async () => {
    await desk("ip link add front up type bridge");
    for (const [at, name] of names.entries()) {
      const cable = `ip link add front-${name} master front up type veth peer eth1 netns ${machines[name].pid}`;
      execFileSync("nsenter", [`--target=${machines.desk.pid}`, "--net", ...cable.split(" ")]);
      await machines[name].run("sh", "-ec", `ip link set eth1 up; ip address add 198.51.100.${11 + at}/24 dev eth1`);
    }
    const witness = (verb: string) => desk(`ip address ${verb} ${frontWitness}/24 dev front`);
    await witness("add");
    await expect.poll(async () => (await lineOf(front))?.witnesses).toEqual([frontWitness]);
    await expect.poll(() => healthOf("a")).toBe("true");
    const holder = carriers(front)[0] as Name;

    await witness("delete");
    await expect.poll(() => healthOf("a")).toMatch(/^true .*the witness .* does not answer on eth1/);
    expect(carriers(front)).toEqual([holder]);
    await witness("add");
    await expect.poll(() => healthOf("a")).toBe("true");

    await desk(`ip link set front-${holder} nomaster`);
    await expect.poll(() => desk(`curl -ksS -m 1 https://${front}:6443/livez`)).toBe("ok");
    await expect.poll(() => carriers(front)).not.toContain(holder);
  });
});
