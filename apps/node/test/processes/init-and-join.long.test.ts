/** What happens beside the path of the getting-started page, on its machines. */
import type { DebianGuest } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { GuideMachines, type, whyNoGuideMachines } from "./guide-machines.ts";
import { GuidePage } from "./guide-page.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = whyNoGuideMachines();
if (obstacle !== undefined) process.stderr.write(`SKIPPED: init and join: ${obstacle}\n`);

const page = new GuidePage("getting-started.md");
const deployment = new GuidePage("deployment.md");
const files = "find /etc /var/lib/revoada* -type f -printf '%p %T@\\n' 2>&1 | sort";
const network =
  "ip -brief link | cut -d@ -f1; ip -4 -oneline address | awk '{print $4}'; ip route; ip rule; nft list ruleset";
const services = "systemctl show --property MainPID revoada containerd";

let machines: GuideMachines;
let d: DebianGuest;
let joinLine: string;
const emptyNetworks = new Map<DebianGuest, string>();

const onWorkstation = (block: string) => type(machines.workstation, block);

async function holder(): Promise<DebianGuest> {
  const holders = await machines.holdersOf("192.0.2.100");
  expect(holders, "two holders").toHaveLength(1);
  return holders[0] as DebianGuest;
}

async function prepare(): Promise<void> {
  machines = new GuideMachines();
  await machines.start();
  d = await machines.add("d");
  await Promise.all(
    [...machines.members, d].map(async (guest) => {
      await guest.run(`cp /mnt/revoada_*.deb .\n${page.find("on each machine")}`);
      emptyNetworks.set(guest, await guest.run(network));
    }),
  );
}

describe.skipIf(obstacle !== undefined)("init and join", () => {
  sharesCluster({ start: prepare, logs: () => machines.logs(), stop: () => machines[Symbol.asyncDispose]() });

  test("a dry run, a bad pool and a failed check change nothing", async () => {
    const { a } = machines;
    await a.run("apt install -y iptables");
    const before = await a.run(`${files}; ${services}`);
    expect(await a.run("revoada init --dry-run")).toMatch(/would write \/etc\/revoada.yaml[^]*interface: eth0/);
    await expect(a.run("revoada init --pool 192.0.2.10-192.0.2.20")).rejects.toThrow(/ADDRESS_INVALID.*192.0.2.11/);
    await a.run("iptables -P FORWARD DROP; iptables -P INPUT DROP");
    await expect(a.run("revoada init")).rejects.toThrow(/iptables -I FORWARD[^]*to 7400\/tcp[^]*NODE_HOST_UNFIT/);
    expect(await a.run(`nft flush ruleset; ${files}; ${services}`)).toBe(before);
  });

  test("init prints the join line, and the same one when it is repeated, without a restart", async () => {
    const { a } = machines;
    joinLine = /^revoada join .*\n/m.exec(await a.run(page.find("on the first machine")))?.[0] ?? "";
    expect(joinLine.replace(/rvd1\S+/, "rvd1…")).toBe(page.find("on the other two"));
    const before = await a.run(services);
    expect(await a.run(page.find("on the first machine"))).toContain(joinLine);
    expect(await a.run(services)).toBe(before);
  });

  test("join replaces Docker's containerd configuration, resumes after a failure, and stores no token", async () => {
    const { b } = machines;
    await b.run(`echo 'disabled_plugins = ["cri"]' >/etc/containerd/config.toml
      systemctl restart containerd; systemctl mask containerd`);
    await expect(b.run(joinLine)).rejects.toThrow(/NODE_SERVICE_FAILED.*masked/);
    expect(await b.run(`systemctl unmask containerd; ${joinLine}`)).toContain("2 of 3 nodes");
    expect(await b.run("cat /etc/containerd/config.toml.before-revoada")).toContain("disabled_plugins");
    expect(await b.run(`grep -rlF ${joinLine.split(" ")[2]} /etc /var/lib/revoada /var/log || true`)).toBe("");
  });

  test("after the third machine has joined, the cluster is formed and the app answers", async () => {
    const { a, c } = machines;
    expect(await a.run("ls /var/lib/revoada")).toContain("just-founded");
    // containerd removes these after it has told systemd that it is ready, and refuses CRI calls meanwhile.
    await c.run("mkdir -p /run/containerd/io.containerd.grpc.v1.cri/sandboxes/{1..2000}");
    expect(await c.run(joinLine)).toMatch(/^next loss /m);
    await a.run(page.find("on any machine, after the joins"));
    await onWorkstation(page.find("on the workstation"));
    expect(await onWorkstation(deployment.find("on the workstation"))).toContain("hello from web-");
    expect(await a.run("revoada status -o json")).toContain('"mode": "enforced"');
    expect(await a.run("ls /var/lib/revoada")).not.toContain("just-founded");
  });

  test("doctor passes on a running node, also without root", async () => {
    const { a } = machines;
    await expect
      .poll(() => a.run(page.find("on any machine, at any time")))
      .toMatch(/ok +containers +containerd \d[^]*node/);
    const report = await a.run("cd /; setpriv --reuid 65534 --regid 65534 --clear-groups revoada doctor --json");
    expect(JSON.parse(report).checks).toContainEqual(expect.objectContaining({ check: "firewall", state: "skipped" }));
  });

  test("the service shares its mounts with containerd", async () => {
    const of = (unit: string) => machines.a.run(`readlink /proc/$(systemctl show --value -p MainPID ${unit})/ns/mnt`);
    expect(await of("revoada")).toBe(await of("containerd"));
  });

  test("init and join change nothing on a machine of a formed cluster", async () => {
    expect(await machines.a.run(page.find("on the first machine"))).toContain("already set up");
    expect(await machines.b.run(joinLine)).toContain("already set up");
  });

  test("the app comes back after all machines have lost their power, and the files that CNI had not synced", async () => {
    const { members } = machines;
    for (const guest of members) await guest.run("truncate --no-create --size 0 /var/lib/cni/results/*");
    await Promise.all(members.map((guest) => machines.pullPlug(guest)));
    await Promise.all(members.map((guest) => machines.plugIn(guest)));
    // The stored status of a pod may be from before, so each must answer.
    const answers = new Set<string>();
    const ask = async () => answers.add(await onWorkstation("curl --fail --max-time 1 http://192.0.2.100")).size;
    await expect.poll(ask, { interval: 100 }).toBe(3);
    for (const guest of members) await expect.poll(() => guest.run("revoada doctor")).toMatch(/ok +node/);
  });

  test("join keeps an operator's settings and containerd configuration", async () => {
    await d.run(`printf '# ours\\nlogLevel: info\\n' >/etc/revoada.yaml
      sed -i '/cri"]$/a restrict_oom_score_adj = true' /etc/containerd/config.toml; systemctl restart containerd`);
    const before = await d.run("cat /etc/containerd/*");
    await d.run(joinLine);
    expect(await d.run("cat /etc/containerd/*")).toBe(before);
    expect(await d.run("cat /etc/revoada.yaml")).toMatch(/^# ours\nlogLevel: info\ndataDir/);
  });

  test("a holder that leaves keeps no address, link or rule, and its service stays stopped", async () => {
    const leaver = await holder();
    const state = () => leaver.run("systemctl show --property NRestarts,SubState revoada");
    await leaver.run("revoada leave");
    await expect.poll(state).toBe("NRestarts=0\nSubState=dead\n");
    expect(await leaver.run(network)).toBe(emptyNetworks.get(leaver));
    await leaver.run("systemctl start revoada");
    await expect.poll(state).toBe("NRestarts=0\nSubState=dead\n");
    expect(await onWorkstation(deployment.find("on the workstation again"))).toContain("hello from web-");
  });
});
