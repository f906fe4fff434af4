/** Types the last section of the page for rented servers: two machines behind a home router, and a public one, over the owner's WireGuard. */
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import type { DebianGuest } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import type { GiteaVisitor } from "./gitea-visitor.ts";
import { homeWiring, routerAddress, type } from "./guide-machines.ts";
import { whyNoInternet } from "./internet.ts";
import { expectServed, host, page, RentedSite, wireToProvider, withToken } from "./rented-site.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = await whyNoInternet();
if (obstacle !== undefined) process.stderr.write(`SKIPPED: a rented server in a VPN: ${obstacle}\n`);

const server = "203.0.113.13";
const homeRouter = "192.168.1.1";
const oneWayMs = 30;
const largeBytes = 2_000_000;

/** Nothing gets into the home unasked. Like many networks, the internet drops the messages that ask for smaller packets. */
const routes = `ip address add ${homeRouter}/24 dev hub; ip route add ${server} dev hub; nft 'table ip home {
  chain prerouting { type nat hook prerouting priority -100; ip saddr 192.168.1.0/24 ip daddr ${server} udp dport 51820 dnat to ${homeRouter}; }
  chain postrouting { type nat hook postrouting priority 100; ip saddr 192.168.1.0/24 ip daddr != 192.168.1.0/24 masquerade; }
  chain forward { type filter hook forward priority 0; ip saddr != 192.168.1.0/24 ip daddr 192.168.1.0/24 ct state new drop; }
  chain icmp-errors { type filter hook prerouting priority -300; icmp type destination-unreachable icmp code frag-needed drop; }
}'`;

function wire(guest: DebianGuest, number: number): Promise<unknown> {
  if (guest.name === "workstation") return homeWiring(guest, number);
  if (guest.name === "c") return wireToProvider(guest, server);
  return guest.run(`ip address add 192.168.1.${number}/24 dev eth0; ip route add default via ${homeRouter}
    echo nameserver ${routerAddress} >/etc/resolv.conf`);
}

/** The page's file, edited as it says for the machine with this index. */
function vpnConfig(index: number, keys: readonly string[]): string {
  const [own = "", ...peers] = page.find("/etc/wireguard/wg0.conf").split("\n\n");
  const others = peers.map((peer, at) => peer.replace(/FIRST|SECOND|SERVER/, keys[at] ?? "")).toSpliced(index, 1);
  const text = [own.replace("10.8.0.11", `10.8.0.${11 + index}`), ...others].join("\n\n");
  return index === 2 ? text.replaceAll(/^Endpoint.*/gm, "") : text;
}

describe.skipIf(obstacle !== undefined)("two machines at home and a rented one", () => {
  let site: RentedSite;
  let visitor: GiteaVisitor;
  const termOf = async (guest: DebianGuest): Promise<number> =>
    JSON.parse(await guest.run("revoada status --output json")).consensus.term;

  sharesCluster({
    start: async () => {
      site = new RentedSite(wire);
      await site.start(routes, [server]);
      const line = [join(import.meta.dirname, "programs/slow-nat.ts"), homeRouter, "51820", server, `${oneWayMs}`];
      await site.machines.router.startService("line", [process.execPath, ...line]);
      visitor = site.visitor(() => server);
    },
    logs: () => site.machines.logs(),
    stop: () => site.machines[Symbol.asyncDispose](),
  });

  test("the machines get the package, the server its firewall, and all the VPN", async () => {
    const { c, members } = site.machines;
    await site.install();
    await type(c, page.find("on each server").replace(/ip saddr .*/, page.inline("udp dport 51820")));
    const keys = await Promise.all(
      members.map(async (guest) => (await type(guest, page.find("on each machine, for its public key"))).trim()),
    );
    for (const [index, guest] of members.entries()) {
      await guest.run(`cat >/etc/wireguard/wg0.conf <<'END'\n${vpnConfig(index, keys)}\nEND`);
      await type(guest, page.find("on each machine, with that file"));
    }
  });

  test("the joins take the addresses of the VPN", async () => {
    const { a, b, c } = site.machines;
    const output = await type(a, page.find("on the first machine at home"));
    expect(await type(b, withToken(page.find("on the second"), output))).toContain("at 10.8.0.12:7400");
    expect(await type(c, withToken(page.find("on the server"), output))).toContain("at 10.8.0.13:7400");
  });

  test("a visitor at the public address uses the app, which runs at home", async () => {
    expect(await site.runApp(server)).toContain(`\ngitea is up\nhttps://${host}\n`);
    await visitor.install();
    await expectServed(visitor);
    expect(await type(site.machines.workstation, "kubectl -n gitea get pods --output wide")).not.toContain(" gate ");
    const volumes = await site.machines.a.run("revoada volume ls");
    expect(volumes).toContain("gitea/data");
    expect(volumes).not.toContain("gate");
    expect(await site.machines.a.run("revoada health")).not.toContain("not encrypted");
  });

  test("large answers and uploads pass the tunnels, and cause no election", async () => {
    const { a, router } = site.machines;
    const term = await termOf(a);
    const file = join(router.directory, "large");
    const content = randomBytes(largeBytes / 2).toString("hex");
    writeFileSync(file, content);
    const curl = [...site.curlAt(server), "--max-time", "60", visitor.urlOf(1, "large")];
    await router.run(...curl, ...visitor.login, "--upload-file", file);
    await router.run(...curl, "--output", `${file}.back`);
    expect(readFileSync(`${file}.back`, "utf8") === content).toBe(true);
    expect(await termOf(a)).toBe(term);
  });

  test("the home keeps its quorum without the server, and visitors return with it", async () => {
    const { a, c } = site.machines;
    const prediction = await a.run("revoada what-if gate || true");
    expect(prediction).toContain(`A record of ${host} → ${server}`);
    await site.machines.pullPlug(c);
    await eventually(() => a.run("revoada token create"));
    await site.machines.plugIn(c);
    await type(c, "revoada wait");
    await eventually(() => visitor.read());
    await expectServed(visitor);
  });
});
