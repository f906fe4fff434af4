/** Types the page for rented servers into three machines without a common subnet. The router is their provider, and the visitors' machine. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import type { DebianGuest } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import type { GiteaVisitor } from "./gitea-visitor.ts";
import { homeWiring, type } from "./guide-machines.ts";
import { whyNoInternet } from "./internet.ts";
import { cookie, expectServed, host, page, RentedSite, wireToProvider, withToken } from "./rented-site.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = await whyNoInternet("tcpdump");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: rented servers: ${obstacle}\n`);

const addresses: Readonly<Record<string, string>> = { a: "198.51.100.11", b: "203.0.113.12", c: "203.0.113.13" };
const records = Object.values(addresses);
const addressOf = ({ name }: DebianGuest) => addresses[name] as string;
const behindNat = (address: string) => address.replace(/^.*\./, "10.0.0.");

/** It does not lead a server back to its own address. */
const natRules = records.flatMap((outer) => [
  `add rule ip provider forward ip saddr ${behindNat(outer)} ip daddr ${behindNat(outer)} drop`,
  `add rule ip provider prerouting ip daddr ${outer} dnat to ${behindNat(outer)}`,
  `add rule ip provider output ip daddr ${outer} dnat to ${behindNat(outer)}`,
  `add rule ip provider postrouting ip saddr ${behindNat(outer)} snat to ${outer}`,
]);
const natRoutes = `ip route add 10.0.0.0/24 dev hub; ip route add default dev hub; nft 'add table ip provider
  add chain ip provider forward { type filter hook forward priority 0; }
  add chain ip provider prerouting { type nat hook prerouting priority -100; }
  add chain ip provider output { type nat hook output priority -100; }
  add chain ip provider postrouting { type nat hook postrouting priority 100; }
  ${natRules.join("\n")}'`;

const providers = [
  {
    name: "with /32 addresses",
    linkAddressOf: (address: string) => address,
    routes: records.map((address) => `ip route add ${address} dev hub`).join("\n"),
    init: "on the first server",
    join: "on the other two",
  },
  {
    name: "behind one-to-one NAT",
    linkAddressOf: behindNat,
    routes: natRoutes,
    init: "on the first server, behind NAT",
    join: "on the other two, each with its own address",
  },
];

for (const provider of providers)
  describe.skipIf(obstacle !== undefined)(`three rented servers ${provider.name}`, () => {
    let site: RentedSite;
    let visitor: GiteaVisitor;
    let record = "";
    let captures = 0;

    async function visitEach(live: readonly string[] = records): Promise<void> {
      for (record of live) await expectServed(visitor);
    }

    async function visitHostPod(): Promise<void> {
      const curl = `curl -fsS --max-time 10 --insecure --cookie ${cookie} --header Host:host.example.org`;
      for (const address of records)
        expect(await site.onRouter(`${curl} https://${address}`)).toBe("stored on the host\n");
    }

    /** All that crosses the provider's network while a visitor uses each address. */
    async function captureVisits(): Promise<string> {
      const { router } = site.machines;
      const name = `capture${(captures += 1)}`;
      const read = () => readFileSync(join(router.directory, `${name}.log`), "latin1");
      await router.startService(name, "tcpdump -Z root --immediate-mode -s 2000 -lnA -i hub not port 7400".split(" "));
      await eventually(() => expect(read()).toContain("listening on"));
      await visitEach();
      await visitHostPod();
      await router.run("busybox", "ping", "-c", "1", "192.0.2.10");
      await eventually(() => expect(read()).toContain("ICMP echo reply"));
      await router.signalService(name, "TERM");
      return read();
    }

    async function switchTo(mode: string): Promise<void> {
      const block = `sed -i '/^podNetwork:/d' /etc/revoada.yaml; echo 'podNetwork: ${mode}' >>/etc/revoada.yaml
      systemctl restart revoada; revoada wait`;
      for (const guest of site.machines.members) await type(guest, block);
      await eventually(visitEach);
      await eventually(visitHostPod);
    }

    sharesCluster({
      start: async () => {
        site = new RentedSite((guest, number) =>
          guest.name in addresses
            ? wireToProvider(guest, provider.linkAddressOf(addressOf(guest)))
            : homeWiring(guest, number),
        );
        await site.start(provider.routes, records);
        visitor = site.visitor(() => record);
      },
      logs: () => site.machines.logs(),
      stop: () => site.machines[Symbol.asyncDispose](),
    });

    test("the package brings what encryption needs, and the firewall loads", async () => {
      await site.install();
      for (const guest of site.machines.members) await type(guest, `wg --version; ${page.find("on each server")}`);
    });

    test("init turns encryption on, and a machine that joins with the bare token has it too", async () => {
      const { a, b, c } = site.machines;
      const output = await type(a, page.find(provider.init));
      expect(output).toContain("198.51.100.11 is a public address, so the pod network is encrypted");
      const line = withToken(page.find(provider.join), output);
      const bare = line.replace(" --pod-network wireguard", "").replace(addressOf(b), addressOf(c));
      await Promise.all([type(b, line), type(c, bare)]);
      await eventually(async () => expect(await c.run("revoada status")).toContain("encrypted by"));
      expect(await c.run("revoada doctor --skip clock --skip sync")).toContain("7398/udp");
    });

    test("when up says that the app is up, a visitor can use it at each address", async () => {
      expect(await site.runApp("198.51.100.11")).toContain(`\ngitea is up\nhttps://${host}\n`);
      record = records[0] as string;
      await visitor.install();
      await visitEach();
    });

    test("a pod on the host's network answers behind Traefik at each address", async () => {
      // Without `tls`, the check of apps would fetch the page at port 80, as any visitor may.
      await type(
        site.machines.workstation,
        `kubectl run on-host --image busybox:1.37 --overrides '{"spec": {"hostNetwork": true}}' --command -- \\
        sh -c 'echo stored on the host >/tmp/index.html; exec httpd -f -p 8080 -h /tmp'
      kubectl expose pod on-host --port 8080; kubectl create ingress on-host --rule 'host.example.org/*=on-host:8080,tls'`,
      );
      await eventually(visitHostPod);
    });

    test("the provider sees neither the visitor's cookie nor the app's data", async () => {
      const seen = await captureVisits();
      expect(seen).toContain(".7398: UDP");
      for (const secret of [cookie, "stored ", "content of upload", "INSERT INTO", "10.244."])
        expect(seen).not.toContain(secret);
      expect(await site.machines.a.run("revoada health")).not.toContain("not encrypted");
    });

    test("a stranger reaches no node port and no port of the nodes", async () => {
      const query = "kubectl -n traefik get service traefik -o jsonpath='{.spec.ports[0].nodePort}'";
      const nodePort = await type(site.machines.workstation, query);
      await site.machines.b.run(`curl -sS --max-time 10 http://198.51.100.11:${nodePort}`);
      for (const port of [nodePort, 7400, 10_250])
        await expect(site.onRouter(`curl -sS --max-time 1 http://198.51.100.11:${port}`)).rejects.toThrow("(28)");
    });

    test("without encryption the same capture has the cookie, and status warns until its remedy is applied", async () => {
      const status = () => site.machines.a.run("revoada status");
      await switchTo("auto");
      expect(await captureVisits()).toContain(cookie);
      await eventually(async () => expect(await status()).toMatch(/not encrypted[^]*podNetwork: wireguard/));
      await switchTo("wireguard");
      expect(await captureVisits()).not.toContain(cookie);
      await eventually(async () => expect(await status()).not.toContain("not encrypted"));
    });

    test("what-if names the record that a pulled plug then kills, and the others serve the app", async () => {
      const { a, members } = site.machines;
      await type(site.machines.workstation, "kubectl delete ingress,service,pod on-host --grace-period 1");
      const prediction = await eventually(() => type(a, page.find("on any server")));
      for (const address of records) expect(prediction).toContain(`the DNS records of ${address} would go dead`);
      const writtenMs = performance.now();
      const primaryNode = await eventually(async () => {
        const askedMs = performance.now();
        const [, node = "", age] =
          /^gitea\/data .*?\b(\w-[0-9a-f]{6})\b.*\((\d+) s\)/m.exec(await a.run("revoada volume ls")) ?? [];
        expect(askedMs - 1000 * (Number(age) + 1), "the time of the copy").toBeGreaterThan(writtenMs);
        return node;
      });
      const primary = members.find(({ name }) => primaryNode.startsWith(name)) as DebianGuest;
      expect(await a.run(`revoada what-if ${primaryNode}`)).toContain(`A record of ${host} → ${addressOf(primary)}`);
      await site.machines.pullPlug(primary);
      const live = records.filter((address) => address !== addressOf(primary));
      for (record of live) await eventually(() => visitor.read());
      await visitEach(live);
      record = addressOf(primary);
      await expect(visitor.read()).rejects.toThrow("curl: (");
      await site.machines.plugIn(primary);
      await type(primary, "revoada wait; nft list table inet outside");
      await eventually(() => visitor.read());
      await visitEach();
    });
  });
