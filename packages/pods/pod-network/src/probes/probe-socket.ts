import { spawn } from "node:child_process";
import type { Socket } from "node:dgram";
import { FabricError } from "@revoada/fabric";
import { commandEnvironment } from "../command.ts";
import { macOf } from "../links.ts";
import { probeLink } from "./probe-lease.ts";

/** Where every responder listens, in its own network namespace. */
export const responderPort = 10_055;
/** A question to any of these ports leaves for {@link responderPort}, from a new source port. Firewalls let an old connection pass for ever. */
export const questionPorts = { first: 20_000, count: 10_000 } as const;

const startMs = 30_000;

/** Runs in the new namespace, and ends once the parent has the socket. */
const handOver = `const socket = require("node:dgram").createSocket("udp4");
socket.bind(${responderPort}, () => process.send("socket", socket));
process.on("disconnect", () => process.exit());`;

const lastQuestionPort = questionPorts.first + questionPorts.count - 1;
const translation = `table ip probe {
  chain output { type nat hook output priority -100; udp dport ${questionPorts.first}-${lastQuestionPort} dnat to :${responderPort}; }
  chain postrouting { type nat hook postrouting priority 100; masquerade fully-random; }
}`;

/** The probe's place in the pod network. */
export interface ProbePlace {
  readonly address: string;
  readonly bits: number;
  readonly gateway: string;
  readonly mtu: number;
}

/**
 * Opens a UDP socket in a new network namespace, whose link ends on the host as {@link probeLink}. Only the socket keeps the namespace alive, so
 * no process stays, and the kernel removes both ends when the socket closes or the daemon dies. Rejects with `NETWORK_COMMAND_FAILED`.
 */
export function openProbeSocket({ address, bits, gateway, mtu }: ProbePlace): Promise<Socket> {
  const script = [
    `ip link add eth0 address ${macOf(address)} mtu ${mtu} up type veth peer name ${probeLink} mtu ${mtu} netns ${process.pid}`,
    `ip address add ${address}/${bits} dev eth0`,
    `ip route add default via ${gateway}`,
    `nft '${translation}'`,
    'exec "$@"',
  ].join("\n");
  const child = spawn("unshare", ["--net", "sh", "-ec", script, "sh", process.execPath, "--eval", handOver], {
    env: commandEnvironment(),
    stdio: ["ignore", "ignore", "pipe", "ipc"],
    timeout: startMs,
  });
  return new Promise((resolve, reject) => {
    let reason = "it ended";
    child.on("error", (error) => (reason = error.message));
    child.stderr?.once("data", (chunk: Buffer) => (reason = chunk.toString().split("\n", 1).join("")));
    child.once("message", (_, socket) => {
      resolve(socket as Socket);
      child.disconnect();
    });
    child.once("close", () => {
      const message = `failed to make a network namespace for probes: ${reason}`;
      reject(new FabricError("NETWORK_COMMAND_FAILED", message, { retryable: true }));
    });
  });
}
