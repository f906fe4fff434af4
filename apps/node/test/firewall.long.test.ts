/** Judges rules that the real nft and iptables have listed, each in a network namespace of its own. */
import { execFileSync, spawnSync } from "node:child_process";
import { parseIptables } from "@revoada/pod-network/internal";
import { describe, expect, test } from "vitest";
import type { NodeConfig } from "../src/config/node-config.ts";
import { judgeFirewalls } from "../src/doctor/firewall/check.ts";

import { parseNftables } from "../src/doctor/firewall/nftables.ts";

const addresses = [{ link: "eth0", address: "192.0.2.11", cidr: "192.0.2.11/24" }];
const pods = "ip saddr 10.244.0.0/16 accept";
const fixedPorts = "tcp dport { 6443, 7400, 10250 } accept; udp dport { 4789, 7398, 7400 } accept";
const processPorts = "meta l4proto { tcp, udp } th dport 20000-29999 accept";

function judge(firewalls: Parameters<typeof judgeFirewalls>[1], settings: Partial<NodeConfig> = {}) {
  const config: NodeConfig = {
    dataDir: "/data",
    listen: "192.0.2.11:7400",
    containers: "auto",
    processes: "on",
    faces: [{ package: "kubernetes", listen: "0.0.0.0:6443" }],
    bootstrap: false,
    adminListen: "127.0.0.1:0",
    logLevel: "info",
    ...settings,
  };
  const subject = { config, isRoot: true, isRunning: false, status: undefined, hasPool: false };
  return judgeFirewalls(subject, firewalls, addresses);
}

function isolated(script: string, argument = ""): string {
  return execFileSync("unshare", ["--net", "sh", "-ec", script, "-", argument], { encoding: "utf8" });
}

const nft = (rules: string) => parseNftables(isolated('nft "$1"; nft --json list ruleset', rules));
const iptables = (commands: string) => ({
  tables: [parseIptables("ip filter", isolated(`${commands}\niptables --list-rules`))],
  backends: [],
});

function wall(rules: string, rest = ""): string {
  return `table inet wall {
    ${rest}
    chain input { type filter hook input priority 0; policy drop; iif lo accept; ct state established,related accept; ${rules}; }
  }`;
}

/** The ports that the findings name, with the network to which they are closed. */
function closed(findings: ReturnType<typeof judge>): readonly string[] {
  return findings.map(({ detail }) => detail.replace(/^.* from /, "").replaceAll(/ \(.*?\)/g, ""));
}

describe.skipIf(spawnSync("unshare", ["--net", "sh", "-c", "nft list ruleset && iptables -S"]).status !== 0)(
  "a firewall",
  () => {
    test.for([
      ["the documented ports", `${pods}; ${fixedPorts}; ${processPorts}`, []],
      ["the local network and pods", "ip saddr { 192.0.2.0/24, 10.244.0.0-10.244.255.255 } accept", []],
      ["the links", 'iifname vmap { "eth0" : accept, "lo" : drop }; iifname "revoada*" accept', []],
      [
        "a Service's own port",
        `${pods}; ${fixedPorts}; tcp dport 80 accept`,
        ["192.0.2.0/24 to 20000-29999/tcp, 20000-29999/udp"],
      ],
      [
        "part of a range",
        `${pods}; ${fixedPorts}; tcp dport >= 20000 accept; udp dport 20000-20100 accept`,
        ["192.0.2.0/24 to 20000-29999/udp"],
      ],
      [
        "a port for one protocol",
        `${pods}; ${processPorts}; tcp dport { 4789, 6443, 7400, 10250 } accept; udp dport 17400 accept`,
        ["192.0.2.0/24 to 7400/udp, 4789/udp, 7398/udp"],
      ],
      ["all but a port that it names", "tcp dport 6443 reject; accept", ["192.0.2.0/24 to 6443/tcp"]],
      [
        "the ports to IPv6 only",
        `${pods}; meta nfproto ipv6 tcp dport 7400 accept; tcp dport != 7400 accept; ip protocol udp accept`,
        ["192.0.2.0/24 to 7400/tcp"],
      ],
      ["no port to pods", `${fixedPorts}; ${processPorts}`, ["10.244.0.0/16 to 10053/tcp, 10053/udp"]],
    ] as const)("that opens %s", ([, rules, expected]) => {
      expect(closed(judge(nft(wall(rules))))).toEqual(expected);
    });

    test("is followed through named sets and other chains", () => {
      const rest = (last: string) => `set open { type inet_service; flags interval; elements = { 6443-${last} }; }
      chain zone { meta l4proto . th dport { udp . 4789, udp . 7398 } accept; th dport @open accept; }`;
      const rules = "ct state vmap { invalid : drop, new : jump zone }";
      expect(judge(nft(wall(rules, rest("29999"))))).toEqual([]);
      expect(closed(judge(nft(wall(rules, rest("19999")))))[0]).toBe(
        "192.0.2.0/24 to 20000-29999/tcp, 20000-29999/udp",
      );
    });

    test("that accepts translated connections must also let those of the tunnel reach processes", () => {
      const firewalls = nft(wall("ip saddr 192.0.2.0/24 accept; ct status dnat accept"));
      expect(closed(judge(firewalls))).toEqual(["10.244.0.0/16 to 20000-29999/tcp, 20000-29999/udp"]);
      expect(judge(firewalls, { podNetwork: "auto" })).toEqual([]);
    });

    test("must let node ports reach the proxy of a node without a pod network", () => {
      const findings = judge(nft(wall(`${fixedPorts}; ${processPorts}`)), { containers: "off" });
      expect(closed(findings)).toEqual(["192.0.2.0/24 to 30000-32767/tcp, 30000-32767/udp"]);
    });

    test("that opens a Service's port to all must do so for its target on the host too", () => {
      const service = `table ip revoada {
      chain any/default/web/tcp/80 { meta l4proto tcp dnat to 192.0.2.11:8080; }
      chain external/default/web/tcp/80 { goto any/default/web/tcp/80; }
    }`;
      const check = (rule: string) =>
        closed(judge(nft(`${service}\n${wall(`${pods}; ip saddr 192.0.2.0/24 accept; ${rule}`)}`)));
      expect(check("tcp dport 80 accept")).toEqual(["0.0.0.0/0 to 8080/tcp"]);
      expect([...check("tcp dport 22 accept"), ...check("tcp dport 80 accept; ct status dnat accept")]).toEqual([]);
    });

    test("of nftables is satisfied by the rules of the remedies", () => {
      const added = judge(nft(wall("tcp dport 22 accept"))).flatMap((finding) =>
        finding.state === "ok" ? [] : Array.from(finding.remedy.matchAll(/"(.*?)"/g), ([, rule]) => rule),
      );
      expect(added).toHaveLength(4);
      expect(judge(nft(wall(added.join("; "))))).toEqual([]);
    });

    test("of iptables that ends its chains with a rejection is satisfied by the commands of the remedies", () => {
      const rules = `iptables -A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
      iptables -A INPUT -p tcp --dport 22 -m comment --comment 'not 7400 -j ACCEPT' -j ACCEPT
      iptables -A INPUT -j LOG; iptables -A INPUT -j REJECT; iptables -A FORWARD -j REJECT`;
      const findings = judge(iptables(rules));
      expect(findings.map(({ state }) => state)).toEqual(["failed", "warning", "warning", "warning"]);
      const commands = findings.map((finding) => (finding.state === "ok" ? "" : finding.remedy.split(", also")[0]));
      expect(judge(iptables([rules, ...commands].join("\n")))).toEqual([]);
    });

    const forwardWall = (rule: string) =>
      `table ip wall { chain forward { type filter hook forward priority 0; policy drop; ${rule}; }; }`;

    test("that forwards only the packets of pods keeps clients from the processes of other machines", () => {
      const rules = `${pods}; ip daddr 10.244.0.0/16 accept`;
      expect(judge(nft(forwardWall(rules)))).toMatchObject([{ remedy: expect.stringContaining("ct status dnat") }]);
      expect(judge(nft(forwardWall(`${rules}; ct status dnat accept`)))).toEqual([]);
    });

    test("that may or may not forward the packets of pods does not stop init", () => {
      const forward = (rule: string) => judge(nft(forwardWall(rule)), { processes: "off" });
      expect(forward('iifname "docker0" accept')).toMatchObject([{ state: "failed" }]);
      expect(forward("ip dscp cs0 accept")).toMatchObject([{ state: "warning" }]);
      expect(forward(pods)).toMatchObject([{ state: "warning", detail: expect.stringContaining("clients") }]);
      expect(forward(`${pods}; ip daddr 10.244.0.0/16 accept`)).toEqual([]);
    });
  },
);
