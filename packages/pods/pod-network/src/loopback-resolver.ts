import { run } from "./command.ts";
import { tableName } from "./core/nft-table.ts";

/** Where Docker's containers find their name server. Configurations of nginx and HAProxy name it. */
const resolverAddress = "127.0.0.11";

/**
 * Leads port 53 of 127.0.0.11 in a pod's network namespace to the node's DNS server. Nothing listens there, so the pod can still bind that port,
 * and the rule lasts as long as the namespace. Can be repeated. Rejects with `NETWORK_COMMAND_FAILED`.
 */
export async function addLoopbackResolver(namespacePath: string, podAddress: string, gateway: string): Promise<void> {
  const enter = ["nsenter", `--net=${namespacePath}`];
  // Queries get the pod's address as their source. With one on loopback they would need `route_localnet`, which opens loopback to neighbours.
  await run([...enter, ...`ip route replace local ${resolverAddress} dev lo src ${podAddress} table local`.split(" ")]);
  const script = [
    `add table ${tableName}`,
    `add chain ${tableName} resolver { type nat hook output priority -110; }`,
    `flush chain ${tableName} resolver`,
    `add rule ${tableName} resolver ip daddr ${resolverAddress} meta l4proto { tcp, udp } th dport 53 dnat to ${gateway}`,
  ];
  await run([...enter, "nft", script.join("; ")]);
}
