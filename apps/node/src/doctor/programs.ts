import { hasProgram } from "../service/system.ts";
import { failed, type Finding, ok, warning } from "./finding.ts";
import { hasModule } from "./kernel.ts";
import { httpsOf, type Subject, usesPodNetwork } from "./subject.ts";

type Program = readonly [name: string, debianPackage: string, purpose: string, isRequired: boolean];

function programsOf(subject: Subject, inKernel: boolean | undefined): readonly Program[] {
  const { config, hasPool } = subject;
  const isVoteOnly = config.voteOnly === true;
  const needsNetwork = usesPodNetwork(config) || (hasPool && !isVoteOnly);
  const isEncrypted = config.podNetwork === "wireguard";
  // Without a mode in its settings, a machine encrypts if it can. It learns only after its join whether it must.
  const mayEncrypt = config.podNetwork === undefined && needsNetwork;
  // If it is unknown whether the kernel has WireGuard, a missing fallback is only a warning.
  const fallback: Program = [
    "wireguard-go",
    "wireguard-go",
    "WireGuard without a kernel module",
    isEncrypted && inKernel === false,
  ];
  const programs: readonly Program[] = [
    ["ip", "iproute2", "routes and addresses", needsNetwork],
    ["nft", "nftables", "Services", needsNetwork],
    ["conntrack", "conntrack", "moving UDP flows and unanswered connections to a new pod", false],
    ["arping", "iputils-arping", "floating addresses", hasPool && config.addressInterface !== "none"],
    ["wg", "wireguard-tools", "an encrypted pod network", isEncrypted || (mayEncrypt && inKernel === true)],
    ...((isEncrypted || mayEncrypt) && inKernel !== true ? [fallback] : []),
    ["mount.nfs", "nfs-common", "NFS volumes", false],
    ["tar", "tar", "moving volumes", false],
    ["restic", "restic", "backups", false],
    ...(httpsOf(subject) === undefined ? [] : [["lego", "lego", "automatic HTTPS", true] as const]),
  ];
  return isVoteOnly ? programs.filter(([, , , isRequired]) => isRequired) : programs;
}

export function checkPrograms(
  subject: Subject,
  has: typeof hasProgram = hasProgram,
  inKernel: typeof hasModule = hasModule,
): readonly Finding[] {
  const programs = programsOf(subject, inKernel("wireguard"));
  if (programs.length === 0) return [];
  const missing = programs.filter(([name]) => !has(name));
  if (missing.length === 0) return [ok(programs.map(([name]) => name).join(", "))];
  return [true, false].flatMap((isRequired) => {
    const group = missing.filter((program) => program[3] === isRequired);
    if (group.length === 0) return [];
    const names = group.map(([name, , purpose]) => `${name} (${purpose})`).join(", ");
    const install = `apt install ${group.map(([, name]) => name).join(" ")}`;
    return isRequired ? failed(`missing: ${names}`, install) : warning(`optional, and missing: ${names}`, install);
  });
}
