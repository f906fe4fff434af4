import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { defaultListen } from "@revoada/host/internal/client";
import type { NetworkReport } from "@revoada/pod-host/internal/client";
import { fieldOf, isPublicIpv4, splitAddress } from "@revoada/utils";
import type { NodeConfig } from "../config/node-config.ts";
import { hasProgram } from "../service/system.ts";

/** The node that the checks are about: one that runs, or one that is planned. */
export interface Subject {
  readonly config: NodeConfig;
  readonly isRoot: boolean;
  readonly isRunning: boolean;
  /** Undefined if the node does not run, or belongs to another user. */
  readonly status: NodeStatus | undefined;
  readonly network?: NetworkReport | undefined;
  readonly hasPool: boolean;
}

/** A node whose settings say nothing does without a runtime that is not there. */
export function usesContainers({ containers }: NodeConfig): boolean {
  return containers === undefined ? hasProgram("containerd") : containers !== "off";
}

export function usesPodNetwork(config: NodeConfig): boolean {
  const { podNetwork = "auto", publicAddress = "none" } = config;
  return podNetwork === "auto" ? usesContainers(config) || publicAddress !== "none" : podNetwork !== "off";
}

/** The address at which the other nodes reach this one, if it is a public one. */
export function publicPeerAddress({ advertise, listen = defaultListen }: NodeConfig): string | undefined {
  const { host } = splitAddress(advertise ?? listen);
  return isPublicIpv4(host) ? host : undefined;
}

/** Undefined unless the node is a master, and automatic HTTPS is on. */
export function httpsOf({ status }: Subject): { readonly challengePort?: number } | undefined {
  const service = status?.services?.find(({ name }) => name === "https");
  const challengePort = fieldOf(service?.details, "challengePort");
  return service && (typeof challengePort === "number" ? { challengePort } : {});
}
