import { publicPeerAddress, usesPodNetwork } from "../doctor/subject.ts";
import type { MachineSettings } from "./settings-file.ts";

/** The settings of a machine that founds a cluster. On a public address they encrypt the pod network, unless they name a mode. */
export function withEncryption(settings: MachineSettings): MachineSettings {
  const { config, additions } = settings;
  const address = publicPeerAddress(config);
  if (address === undefined || config.podNetwork !== undefined || !usesPodNetwork(config)) return settings;
  const chosen = { podNetwork: "wireguard" } as const;
  return {
    ...settings,
    config: { ...config, ...chosen },
    additions: { ...additions, ...chosen },
    note: `${address} is a public address, so the pod network is encrypted: open UDP port 7398 between the machines. --pod-network auto turns that off`,
  };
}
