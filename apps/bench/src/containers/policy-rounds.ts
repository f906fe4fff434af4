/** Runs inside a `Machine`, and prints its rounds as JSON. The cluster is generated, and two of its pods get a network namespace. */
import { execSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { PolicyFirewall } from "@revoada/pod-network/policies";
import type { PolicyRound } from "./policies.ts";

const directory = "/var/lib/network";
const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));
const app = (index: number) => ({ podSelector: { matchLabels: { app: `app${index % 500}` } } });
const shell = (script: string) => execSync(`set -e; ${script}`, { timeout: 30_000 });

const nodes = times(50, (index) => ({
  ref: { kind: "Node", name: `node${index}` },
  value: {
    metadata: { annotations: { "revoada.dev/underlay": `192.0.2.${index + 1}/24` } },
    spec: { podCIDR: `10.244.${index}.0/24` },
  },
}));
const pods = times(5_000, (index) => ({
  ...{ namespace: `team${index % 50}`, name: `pod${index}`, uid: `pod${index}` },
  node: `node${Math.floor(index / 100)}`,
  address: `10.244.${Math.floor(index / 100)}.${(index % 100) + 2}`,
  labels: app(index).podSelector.matchLabels,
  ports: [{ name: "web", protocol: "TCP", port: 80 }],
}));
const policies = times(500, (index) => ({
  namespace: `team${index % 50}`,
  name: `app${index}`,
  spec: {
    ...app(index),
    ingress: [
      { from: [{ ipBlock: { cidr: "192.0.2.0/24" } }], ports: [{ port: "web" }] },
      { from: [app(index + 450)] },
    ],
    egress: [{ to: [{ namespaceSelector: {} }], ports: [{ protocol: "UDP", port: 53 }] }, { to: [app(index + 50)] }],
  },
}));

// Services need connection tracking anyway, so the baseline has it too.
shell(`ip link add revoada0 up type bridge nf_call_iptables 1; ip address add 10.244.0.1/24 dev revoada0
  nft 'table ip tracked { chain tracked { type filter hook forward priority 0; ct state new accept; }; }'`);
for (const path of [`${directory}/leases/revoada`, "/var/lib/cni/results"]) mkdirSync(path, { recursive: true });
for (const [index, { uid, address }] of pods.slice(0, 100).entries()) {
  const mac = `02:00:00:00:00:${String(index).padStart(2, "0")}`;
  const result = { interfaces: [{ name: uid }, { name: "eth0", sandbox: uid, mac }] };
  writeFileSync(`${directory}/leases/revoada/${address}`, `${uid}\r\neth0`);
  writeFileSync(
    `/var/lib/cni/results/revoada-${uid}-eth0`,
    JSON.stringify({ cniArgs: [["K8S_POD_UID", uid]], result }),
  );
  if (index % 50 === 0)
    shell(`ip netns add ${uid}; ip link add ${uid} master revoada0 up type veth peer eth0 address ${mac} netns ${uid}
      ip -n ${uid} link set eth0 gso_max_segs 1 up; ip -n ${uid} address add ${address}/24 dev eth0`);
}

async function timeMs(work: () => unknown): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

const firewall = new PolicyFirewall({ node: { name: "node0" }, directory, range: "10.244.0.0/16" });
const send = () =>
  shell(`ip netns exec pod50 socat -u TCP-LISTEN:80,reuseaddr /dev/null &
    ip netns exec pod0 socat -u /dev/zero,readbytes=100000000 TCP:10.244.0.52:80,retry=500,interval=0.01; wait`);
const rounds: PolicyRound[] = [];
while (rounds.length < Number(process.argv[2])) {
  const open = await timeMs(send);
  const delays = monitorEventLoopDelay({ resolution: 1 });
  delays.enable();
  const first = await timeMs(() => firewall.sync({ nodes, policies, namespaces: [], pods: pods.slice(0, -1) }));
  const change = await timeMs(() => firewall.sync({ nodes, policies, namespaces: [], pods }));
  delays.disable();
  const load = await timeMs(() => shell(`nft -f ${directory}/policies.nft`));
  rounds.push({ open, first, change, load, stall: delays.max / 1e6, filtered: await timeMs(send) });
  await firewall.remove();
}
process.stdout.write(JSON.stringify(rounds));
