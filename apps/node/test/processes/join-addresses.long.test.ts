/** Which address a machine joins with, in networks other than one LAN. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { program, until } from "@revoada/harness";
import { Machine, whyNoContainers } from "@revoada/harness/machines";
import { expect, onTestFinished, test } from "vitest";
import { nodeOn } from "./container-cluster.ts";

const cannot = whyNoContainers() !== undefined;

async function machine(): Promise<Machine> {
  const made = new Machine(mkdtempSync(join(tmpdir(), "revoada-join-")));
  onTestFinished(async () => {
    await made[Symbol.asyncDispose]();
    rmSync(made.directory, { recursive: true, force: true });
  });
  await made.powerOn();
  return made;
}

function cable(link: string, one: Machine, other: Machine): void {
  const add = `ip link add ${link} type veth peer ${link} netns ${other.pid}`;
  execFileSync("nsenter", [`--target=${one.pid}`, "--net", ...add.split(" ")]);
}

const shell = (on: Machine, script: string): Promise<string> => on.run("sh", "-ec", script);

/** All output, whatever the exit code. */
function revoada(on: Machine, line: string): Promise<string> {
  return on.run("sh", "-c", '"$@" 2>&1 || true', "-", ...program, ...line.split(" "), "--data-dir", on.dataDirectory);
}

const plan = (on: Machine, line: string): Promise<string> =>
  revoada(on, `${line} --dry-run --config ${join(on.directory, "revoada.yaml")}`);

/** Resolves with the file of its token. */
async function found(on: Machine, listen: string): Promise<string> {
  await on.startService("revoada", [
    ...program,
    "up",
    "--bootstrap",
    "--listen",
    listen,
    "--data-dir",
    on.dataDirectory,
  ]);
  const token = join(on.dataDirectory, "join-token");
  await until("the token", () => existsSync(token));
  return token;
}

test.skipIf(cannot)(
  "over a VPN, a machine takes its address there, also if both LANs have the same numbers",
  async () => {
    const first = await machine();
    const second = await machine();
    cable("vpn0", first, second);
    // As Tailscale does, with a rule and a table of its own.
    const wire = (host: number): string => `ip link add eth0 up type bridge; ip address add 192.0.2.${host}/24 dev eth0
    ip route add default via 192.0.2.1; ip link set vpn0 up; ip address add 100.64.0.${host}/32 dev vpn0
    ip route add 100.64.0.0/10 dev vpn0 table 52; ip rule add lookup 52`;
    await Promise.all([shell(first, wire(11)), shell(second, wire(12))]);
    const token = await found(first, "0.0.0.0:7400");
    const planned = await plan(second, `join ${token}`);
    expect(planned).toMatch(/^would join cluster \w+, at 100\.64\.0\.12:7400 /m);
    expect(planned).not.toContain("NAT");
  },
);

test.skipIf(cannot)("a machine behind NAT is not admitted, and joins once its port is forwarded", async () => {
  const server = await machine();
  const router = await machine();
  const home = await machine();
  cable("wan", router, server);
  cable("lan", router, home);
  await shell(server, "ip link set wan up; ip address add 203.0.113.11/24 dev wan");
  await shell(home, "ip link set lan up; ip address add 192.0.2.12/24 dev lan; ip route add default via 192.0.2.1");
  await shell(
    router,
    `ip link set wan up; ip address add 203.0.113.1/24 dev wan; ip link set lan up; ip address add 192.0.2.1/24 dev lan
    echo 1 >/proc/sys/net/ipv4/ip_forward
    nft 'table ip nat { chain out { type nat hook postrouting priority 100; oifname wan masquerade; }; }'`,
  );
  const token = await found(server, "203.0.113.11:7400");
  expect(await plan(home, `join ${token}`)).toMatch(/^warning: 192\.0\.2\.12 is a private address.* NAT/m);
  expect(await revoada(home, `up --join ${token} --listen 192.0.2.12:7400`)).toMatch(
    /cannot connect to it at 192\.0\.2\.12:7400 \(the cluster has no route to it\): open TCP port 7400 .* Behind NAT/,
  );
  expect((await nodeOn(server).status()).members).toHaveLength(1);

  await shell(
    router,
    "nft 'table ip nat { chain in { type nat hook prerouting priority -100; iifname wan tcp dport 7400 dnat to 192.0.2.12; }; }'",
  );
  const flags = ["--listen", "192.0.2.12:7400", "--advertise", "203.0.113.1:7400", "--data-dir", home.dataDirectory];
  await home.startService("revoada", [...program, "up", "--join", token, ...flags]);
  await nodeOn(server).until(({ members }) => members.filter(({ status }) => status === "alive").length === 2);
});

test.skipIf(cannot)("init refuses a machine whose only IPv4 address is that of Docker's bridge", async () => {
  const lone = await machine();
  await shell(
    lone,
    `ip link add eth0 type veth peer cable; ip link set eth0 up; ip link set cable up; ip address add 2001:db8::5/64 dev eth0 nodad
    ip link add docker0 type veth peer container; ip link set docker0 up; ip link set container up; ip address add 172.17.0.1/16 dev docker0`,
  );
  for (const flags of ["", " --pool 192.0.2.100", " --listen [2001:db8::5]:7400", " --listen 0.0.0.0:7400"])
    expect(await plan(lone, `init${flags}`)).toContain("this machine has no IPv4 address");
  expect(await plan(lone, "init --listen [2001:db8::5]:7400 --containers off")).toContain("would found a cluster");
});
